//! The files that makers publish, downloaded with curl.

use std::collections::BTreeSet;
use std::fs::{self, File, Permissions};
use std::io::Read as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::sync::{Mutex, PoisonError};

use anyhow::{Context as _, Result, bail, ensure};
use flate2::read::GzDecoder;
use sha2::{Digest as _, Sha256};
use tempfile::NamedTempFile;
use xshell::{Shell, cmd};

use crate::manifest::{Release, arch, os, platform};

/// Hosts that did not answer. Many tools share one, and only the first waits for it.
static UNREACHABLE: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

/// A file that has not been verified yet.
pub(crate) struct Download {
    url: String,
    file: NamedTempFile,
    expected_sha256: String,
}

impl Download {
    /// Downloads the release for this platform into a temporary file in `folder`.
    pub(crate) fn new(sh: &Shell, release: &Release, version: &str, folder: &Path) -> Result<Self> {
        let url = expand(&release.url, release, version);
        let (base, name) = url.rsplit_once('/').context("the URL has no path")?;
        let file = NamedTempFile::new_in(folder)?;
        let expected_sha256 = if let Some(pinned) = release.sha256.get(&platform()) {
            pinned.clone()
        } else {
            let list = expand(&release.checksums, release, version).replace("{file}", name);
            fetch(sh, &format!("{base}/{list}"), file.path())?;
            checksum_of(name, &sh.read_file(&file)?)
                .with_context(|| format!("{base}/{list} has no checksum of {name}"))?
                .to_owned()
        };
        fetch(sh, &url, file.path())?;
        Ok(Self {
            url,
            file,
            expected_sha256,
        })
    }

    /// Verifies the file and unpacks it. A file that is no archive becomes `folder/program`.
    #[allow(
        clippy::case_sensitive_file_extension_comparisons,
        reason = "our own URLs"
    )]
    pub(crate) fn unpack(self, folder: &Path, program: &str) -> Result<()> {
        let actual = sha256(self.file.path())?;
        ensure!(
            actual.eq_ignore_ascii_case(&self.expected_sha256),
            "{} has the checksum {actual}, not {}. Nothing was installed. Try again, and check your \
             proxy if it happens again.",
            self.url,
            self.expected_sha256
        );
        fs::create_dir_all(folder)?;
        let content = File::open(&self.file)?;
        if self.url.ends_with(".zip") {
            zip::ZipArchive::new(content)?.extract(folder)?;
        } else if self.url.ends_with(".tar.gz") {
            tar::Archive::new(GzDecoder::new(content)).unpack(folder)?;
        } else {
            content.set_permissions(Permissions::from_mode(0o755))?;
            self.file.persist(folder.join(program))?;
        }
        Ok(())
    }
}

fn expand(template: &str, release: &Release, version: &str) -> String {
    let makers_name = |ours: &str| {
        release
            .names
            .get(ours)
            .map_or(ours, String::as_str)
            .to_owned()
    };
    template
        .replace("{version}", version)
        .replace("{os}", &makers_name(os()))
        .replace("{arch}", &makers_name(arch()))
        .replace("{platform}", &makers_name(&platform()))
}

/// Downloads a file. A host that does not answer is asked only once.
pub fn fetch(sh: &Shell, url: &str, target: &Path) -> Result<()> {
    let host = url.split('/').nth(2).context("the URL has no host")?;
    let unreachable = || UNREACHABLE.lock().unwrap_or_else(PoisonError::into_inner);
    ensure!(!unreachable().contains(host), "{host} does not answer");
    let output = cmd!(
        sh,
        "curl --fail --silent --show-error --location --output {target} {url}"
    )
    .args(["--proto-redir", "=https", "--connect-timeout", "5"])
    .args(["--speed-time", "15", "--max-time", "1800"])
    .args(["--write-out", "%{http_code}"])
    .ignore_status()
    .output()?;
    if output.status.success() {
        return Ok(());
    }
    // A download that stalls later says nothing about the next one.
    if output.stdout == b"000" {
        unreachable().insert(host.to_owned());
    }
    bail!("{url}: {}", String::from_utf8_lossy(&output.stderr).trim())
}

/// Reads the output of `sha256sum`, or a file with nothing but one checksum.
fn checksum_of<'l>(name: &str, list: &'l str) -> Option<&'l str> {
    list.lines().find_map(|line| {
        let mut words = line.split_whitespace();
        let checksum = words.next().filter(|word| word.len() == 64)?;
        let is_ours = |path: &str| path.rsplit(['*', '/']).next() == Some(name);
        words.next().is_none_or(is_ours).then_some(checksum)
    })
}

fn sha256(path: &Path) -> Result<String> {
    let mut file = File::open(path)?;
    let mut hasher = Sha256::new();
    let mut buffer = vec![0; 1 << 16];
    while let length @ 1.. = file.read(&mut buffer)? {
        hasher.update(&buffer[..length]);
    }
    Ok(hex::encode(hasher.finalize()))
}
