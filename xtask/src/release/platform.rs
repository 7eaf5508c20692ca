//! Operating systems and processors, as Terraform and Flux name them.

use std::fmt;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Platform {
    pub(super) os: &'static str,
    pub(super) arch: &'static str,
}

impl Platform {
    /// Parses a name such as `linux_amd64`.
    pub(super) fn parse(name: &str) -> Option<Self> {
        let (os, arch) = name.split_once('_')?;
        Some(Self {
            os: ["darwin", "linux", "windows"]
                .into_iter()
                .find(|known| *known == os)?,
            arch: ["amd64", "arm64"]
                .into_iter()
                .find(|known| *known == arch)?,
        })
    }

    /// Reads the platform from the header of an ELF, Mach-O or PE program.
    pub(super) fn of_program(program: &[u8]) -> Option<Self> {
        let name = match program {
            [0x7f, b'E', b'L', b'F', ..] => match program.get(18..20)? {
                [0x3e, 0] => "linux_amd64",
                [0xb7, 0] => "linux_arm64",
                _ => return None,
            },
            [0xcf, 0xfa, 0xed, 0xfe, 0x07, 0, 0, 1, ..] => "darwin_amd64",
            [0xcf, 0xfa, 0xed, 0xfe, 0x0c, 0, 0, 1, ..] => "darwin_arm64",
            [b'M', b'Z', ..] => {
                let header = u32::from_le_bytes(*program.get(60..)?.first_chunk()?);
                match program.get(usize::try_from(header).ok()?..)? {
                    [b'P', b'E', 0, 0, 0x64, 0x86, ..] => "windows_amd64",
                    [b'P', b'E', 0, 0, 0x64, 0xaa, ..] => "windows_arm64",
                    _ => return None,
                }
            }
            _ => return None,
        };
        Self::parse(name)
    }

    pub(super) fn is_windows(self) -> bool {
        self.os == "windows"
    }
}

impl fmt::Display for Platform {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}_{}", self.os, self.arch)
    }
}
