//! A folder with programs to package.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use tempfile::TempDir;
use test_support::repository;

use crate::task::xtask;

pub(super) const VERSION: &str = env!("CARGO_PKG_VERSION");
pub(super) const PROVIDER: &str = "terraform-provider-inferadb";
pub(super) const PLUGIN: &str = "flux-inferadb";

/// The headers of programs, as far as the task reads them.
pub(super) const MACH_O_ARM64: &[u8] = b"\xcf\xfa\xed\xfe\x0c\x00\x00\x01 and so on";
pub(super) const ELF_AMD64: &[u8] =
    b"\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x03\x00\x3e\x00 and so on";

pub(super) fn exe_amd64() -> Vec<u8> {
    let mut bytes = vec![0; 0x90];
    bytes[..2].copy_from_slice(b"MZ");
    bytes[0x3c] = 0x80;
    bytes[0x80..0x86].copy_from_slice(b"PE\0\0\x64\x86");
    bytes
}

pub(super) struct Fixture(TempDir);

impl Fixture {
    pub(super) fn empty() -> Self {
        let fixture = Self(tempfile::tempdir().unwrap());
        fixture.write("licenses.yaml", "of the crates");
        fixture
    }

    pub(super) fn with_three_platforms() -> Self {
        let fixture = Self::empty();
        fixture.write(&format!("programs/windows_amd64/{PLUGIN}.exe"), exe_amd64());
        for program in [PROVIDER, PLUGIN] {
            fixture.write(&format!("programs/linux_amd64/{program}"), ELF_AMD64);
            fixture.write(&format!("programs/darwin_arm64/{program}"), MACH_O_ARM64);
        }
        fixture
    }

    pub(super) fn path(&self, path: &str) -> PathBuf {
        self.0.path().join(path)
    }

    pub(super) fn write(&self, path: &str, content: impl AsRef<[u8]>) -> PathBuf {
        let path = self.path(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, content).unwrap();
        path
    }

    pub(super) fn text(&self, path: &str) -> String {
        fs::read_to_string(self.path(path)).unwrap()
    }

    /// Returns the command that packages `programs` into `release`.
    pub(super) fn package(&self) -> Command {
        let mut command = xtask(repository(), &["release", "package"]);
        command
            .arg("--programs")
            .arg(self.path("programs"))
            .arg("--licenses")
            .arg(self.path("licenses.yaml"))
            .arg("--release")
            .arg(self.path("release"));
        command
    }
}
