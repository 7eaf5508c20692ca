//! Git's smart protocol, with Git's own programs, as `git http-backend` serves it.

use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};

use crate::{Request, Response};

/// Answers a request of a fetch or a push. Only the end of its path counts.
pub fn answer(repository: &Path, request: &Request) -> Response {
    let Some((place, program @ ("upload-pack" | "receive-pack"))) =
        request.path.rsplit_once("git-")
    else {
        return Response::empty(404);
    };
    let content_type = |kind| format!("application/x-git-{program}-{kind}");
    let mut command = Command::new("git");
    command.args([program, "--stateless-rpc"]);
    let (kind, start) = match request.method.as_str() {
        "GET" if place.ends_with("/info/refs?service=") => {
            command.arg("--advertise-refs");
            let line = format!("# service=git-{program}\n");
            ("advertisement", format!("{:04x}{line}0000", line.len() + 4))
        }
        "POST" if request.header("content-type") == Some(&content_type("request")) => {
            ("result", String::new())
        }
        _ => return Response::empty(404),
    };
    let mut git = command
        .arg(repository)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    // Git stops reading when it refuses a request.
    let _ = git.stdin.take().unwrap().write_all(&request.body);
    let output = git.wait_with_output().unwrap().stdout;
    Response::new(200, [start.into_bytes(), output].concat())
        .with_header("content-type", &content_type(kind))
}
