//! The order of sources and the verification of downloads, against a server on loopback.

#![allow(clippy::unwrap_used, reason = "tests")]

use std::io::{Cursor, Write as _};
use std::net::TcpListener;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::sync::atomic::{AtomicUsize, Ordering};

use sha2::{Digest as _, Sha256};
use tempfile::TempDir;
use test_server::Response;
use toolbox::Toolbox;
use xshell::{Shell, cmd};

const RELEASED: &[u8] = b"#!/bin/sh\necho release\n";

/// Creates `PREFIX/bin/widget`, like `micromamba create --yes --quiet --prefix PREFIX`.
const MICROMAMBA: &str = r#"[ "$1" = create ] || { echo 2.3.3; exit; }
case $* in *--dry-run*) echo '{"actions": {"LINK": [{"sha256": "abc"}]}}'; exit ;; esac
mkdir -p "$5/bin" && echo "echo conda $6" >"$5/bin/widget" && chmod +x "$5/bin/widget""#;

/// A repository whose `tools.yaml` has the tool `widget`.
struct Repository {
    sh: Shell,
    folder: TempDir,
}

impl Repository {
    /// `release` has the fields of the release, apart from `checksums`.
    fn new(release: &str) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let sh = Shell::new().unwrap();
        sh.change_dir(folder.path());
        let manifest = format!(
            r#"
micromamba: {{ installed: {{ arguments: [--version], accepts: ">=2" }} }}
widget:
  version: 1.2.3
  installed: {{ arguments: [version] }}
  release: {{ checksums: SUMS, {release} }}
  conda: {{ package: widget==1.2.0 }}
"#
        );
        sh.write_file("tools.yaml", manifest).unwrap();
        let bin = sh.create_dir("bin").unwrap();
        for name in ["chmod", "curl", "mkdir", "sh", "tee"] {
            symlink(toolbox::find(&sh, name).unwrap(), bin.join(name)).unwrap();
        }
        sh.set_var("PATH", bin);
        sh.set_var("no_proxy", "*");
        let repository = Self { sh, folder };
        repository.install("micromamba", MICROMAMBA);
        repository
    }

    fn install(&self, name: &str, script: &str) {
        let path = self.folder.path().join("bin").join(name);
        // Written by another process: a file that this one has had open may be busy when it runs.
        let write = cmd!(self.sh, "tee {path}");
        write
            .stdin(format!("#!/bin/sh\n{script}\n"))
            .read()
            .unwrap();
        std::fs::set_permissions(path, std::fs::Permissions::from_mode(0o755)).unwrap();
    }

    /// Provides `widget`, and returns what it prints.
    fn widget(&self) -> Result<String, String> {
        let toolbox = Toolbox::new(&self.sh).unwrap();
        toolbox
            .provide("widget")
            .map_err(|error| format!("{error:#}"))?;
        let run = cmd!(self.sh, "sh .build/bin/widget");
        Ok(run.env("PATH", toolbox.path().unwrap()).read().unwrap())
    }
}

/// Serves `/1.2.3/NAME` and `/1.2.3/SUMS` for two requests. Returns the field `url`.
fn publish(name: &str, content: &[u8], checksums: &str) -> String {
    let files = [
        (format!("/1.2.3/{name}"), content.to_vec()),
        ("/1.2.3/SUMS".to_owned(), checksums.into()),
    ];
    let requests = AtomicUsize::new(0);
    let address = test_server::serve(move |request| {
        if requests.fetch_add(1, Ordering::SeqCst) >= 2 {
            return Response::disconnect();
        }
        let file = files.iter().find(|(path, _)| request.path == *path);
        Response::new(200, file.unwrap().1.clone())
    });
    format!("url: 'http://{address}/{{version}}/{name}'")
}

fn sha256(content: &[u8]) -> String {
    hex::encode(Sha256::digest(content))
}

fn on_all_platforms(value: &str) -> String {
    ["linux_amd64", "linux_arm64", "darwin_amd64", "darwin_arm64"]
        .map(|platform| format!("{platform}: {value}"))
        .join(", ")
}

fn zip(path: &str) -> Vec<u8> {
    let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
    let options = zip::write::SimpleFileOptions::default().unix_permissions(0o755);
    archive.start_file(path, options).unwrap();
    archive.write_all(RELEASED).unwrap();
    archive.finish().unwrap().into_inner()
}

fn tar_gz(path: &str) -> Vec<u8> {
    let compressed = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    let mut archive = tar::Builder::new(compressed);
    let mut header = tar::Header::new_gnu();
    header.set_size(RELEASED.len() as u64);
    header.set_mode(0o755);
    archive.append_data(&mut header, path, RELEASED).unwrap();
    archive.into_inner().unwrap().finish().unwrap()
}

#[test]
fn an_installed_program_is_used_only_while_its_version_fits() {
    let repository = Repository::new(&publish("widget", RELEASED, &sha256(RELEASED)));
    repository.install("widget", "echo v1.2.0");
    assert_eq!(repository.widget().unwrap(), "v1.2.0");
    repository.install("widget", "echo v1.3.0");
    assert_eq!(repository.widget().unwrap(), "release");
}

#[test]
fn a_shim_does_not_find_itself_in_the_toolbox() {
    let repository = Repository::new("url: http://127.0.0.1:1/widget");
    repository.install("widget", "echo 1.2.3 $PATH");
    let output = repository.widget().unwrap();
    assert!(
        output.starts_with("1.2.3 /") && !output.contains(".build"),
        "{output}"
    );
}

#[test]
fn a_shim_that_needs_the_home_directory_does_not_fit() {
    let repository = Repository::new("url: http://127.0.0.1:1/widget");
    repository.sh.set_var("HOME", repository.folder.path());
    repository.install("widget", "[ -d ~/bin ] && echo 1.2.3");
    assert_eq!(repository.widget().unwrap(), "conda widget==1.2.0");
}

#[test]
fn downloads_each_kind_of_release_once() {
    for (name, content) in [
        ("widget-linux", RELEASED.to_vec()),
        ("widget.zip", zip("widget_v1.2.3_x5")),
        ("widget.tar.gz", tar_gz("widget/bin/widget")),
    ] {
        let other = sha256(b"other");
        let checksums = format!("{other}  {name}.sbom\n{} *{name}\n", sha256(&content));
        let repository = Repository::new(&publish(name, &content, &checksums));
        assert_eq!(repository.widget().unwrap(), "release");
        // The server has stopped, so another attempt would end at conda-forge.
        assert_eq!(repository.widget().unwrap(), "release");
    }
}

#[test]
fn a_wrong_checksum_is_an_error_even_if_another_source_works() {
    let other = sha256(b"other");
    let pins = on_all_platforms(&other);
    let consistent = publish("widget", RELEASED, &sha256(RELEASED));
    for release in [
        publish("widget", RELEASED, &other),
        format!("{consistent}, sha256: {{ {pins} }}"),
    ] {
        let repository = Repository::new(&release);
        let error = repository.widget().unwrap_err();
        assert!(
            error.contains(&format!("not {other}. Nothing was installed.")),
            "{error}"
        );
        assert!(!repository.sh.path_exists(".build/bin/widget"));
    }
}

#[test]
fn a_conda_package_must_have_the_pinned_checksum() {
    let widget = |checksum: &str| {
        let repository = Repository::new("url: http://127.0.0.1:1/widget");
        let pins = on_all_platforms(&format!("{{ build: h0, sha256: {checksum} }}"));
        let manifest = repository.sh.read_file("tools.yaml").unwrap();
        let manifest = manifest.replace("==1.2.0", &format!("==1.2.0, pins: {{ {pins} }}"));
        repository.sh.write_file("tools.yaml", manifest).unwrap();
        repository.widget()
    };
    assert_eq!(widget("abc").unwrap(), "conda widget==1.2.0=h0");
    assert!(widget("def").unwrap_err().contains("not have the checksum"));
}

#[test]
fn a_release_without_a_checksum_is_not_used() {
    let repository = Repository::new(&publish("widget", RELEASED, "<html>Log in</html>"));
    assert_eq!(repository.widget().unwrap(), "conda widget==1.2.0");
}

#[test]
fn skips_a_server_that_never_answers() {
    let silent = TcpListener::bind("127.0.0.2:0").unwrap();
    let address = silent.local_addr().unwrap();
    let repository = Repository::new(&format!("url: https://{address}/widget"));
    assert_eq!(repository.widget().unwrap(), "conda widget==1.2.0");
}

#[test]
fn names_each_source_that_failed() {
    let repository = Repository::new("url: http://127.0.0.1:1/widget");
    repository.sh.remove_path("bin/micromamba").unwrap();
    let error = repository.widget().unwrap_err();
    for part in [
        "put widget 1.2.3 on PATH",
        "- the maker's release: ",
        "- conda-forge: cannot get micromamba",
    ] {
        assert!(error.contains(part), "{error}");
    }
}
