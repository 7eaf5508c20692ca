//! Serves a repository with Git's own `upload-pack`, as `git http-backend` does.

use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};

use crate::http::{Request, Response};

/// `path` is what follows the URL of the repository.
pub(crate) fn answer(repository: &Path, path: &str, request: &Request) -> Response {
    let is_upload = request.header("content-type") == "application/x-git-upload-pack-request";
    let (start, options): (&str, &[&str]) = match (request.method.as_str(), path) {
        ("GET", "/info/refs?service=git-upload-pack") => {
            ("001e# service=git-upload-pack\n0000", &["--advertise-refs"])
        }
        ("POST", "/git-upload-pack") if is_upload => ("", &[]),
        _ => return (404, String::new(), Vec::new()),
    };
    let mut git = Command::new("git")
        .args(["upload-pack", "--stateless-rpc"])
        .args(options)
        .arg(repository)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    git.stdin.take().unwrap().write_all(&request.body).unwrap();
    let output = git.wait_with_output().unwrap().stdout;
    (200, String::new(), [start.as_bytes(), &output].concat())
}
