//! Disk images. They contain what a node needs to know about itself, in several blocks with empty
//! ones between them.
//!
//! Like Talos' images, they have a partition for booting, free space behind it, and the backup of
//! the GPT at the end. They are sparse: only the blocks with content are ever in memory.

use std::io::{self, Write};

use lzma_rust2::{CheckType, XzOptions, XzWriter};

/// Size of a block in the EBS direct APIs.
pub const BLOCK_SIZE: usize = 512 * 1024;
/// Size of Talos' image for AWS on amd64 since v1.11
/// (`pkg/imager/profile/testdata/aws-amd64-1.14.0.yaml` of siderolabs/talos).
const TALOS_MIB: usize = 11_193;
/// Number of blocks up to the end of the partition. Talos wipes the partitions that it creates
/// behind it (`volumes/partition.go`), so the free space can contain anything.
const START: usize = 4;
/// The block of the partition that is empty.
const EMPTY: usize = 2;
/// First and last sector of the partition, which has the blocks 1 to 3.
const PARTITION: [u64; 2] = [1024, 4095];
/// Number of empty blocks that are compressed once, and then repeated.
const RUN: usize = 4;

/// Size of the disk images.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum DiskImageSize {
    /// That of Talos' images: 11,193 MiB.
    #[default]
    Real,
    /// 3 MiB, for tests in which the size does not matter. Decompressing the real size takes a
    /// debug build many seconds.
    Small,
}

impl DiskImageSize {
    const fn blocks(self) -> usize {
        let mib = match self {
            Self::Real => TALOS_MIB,
            Self::Small => 3,
        };
        (mib << 20) / BLOCK_SIZE
    }
}

/// What a disk image contains.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Disk {
    /// Version of Talos.
    pub talos: String,
    /// ID of the schematic.
    pub schematic: String,
    /// `amd64` or `arm64`.
    pub architecture: String,
    /// Number of blocks.
    blocks: usize,
}

impl Disk {
    pub(crate) fn new(
        talos: &str,
        schematic: &str,
        architecture: &str,
        size: DiskImageSize,
    ) -> Self {
        let blocks = size.blocks();
        Self {
            talos: talos.to_owned(),
            schematic: schematic.to_owned(),
            architecture: architecture.to_owned(),
            blocks,
        }
    }

    /// Returns a block outside of the free space.
    fn block(&self, index: usize) -> Vec<u8> {
        let mut block = vec![0; BLOCK_SIZE];
        if index != EMPTY {
            let text = format!(
                "talos {} {} {} {index}\n",
                self.talos, self.schematic, self.architecture
            );
            block[..text.len()].copy_from_slice(text.as_bytes());
        }
        if index == 0 {
            // The GPT: its signature, the sector of its backup, the sector, number and size of its
            // entries, and an entry.
            block[512..520].copy_from_slice(b"EFI PART");
            block[512 + 32..512 + 40]
                .copy_from_slice(&((self.blocks * BLOCK_SIZE / 512 - 1) as u64).to_le_bytes());
            (
                block[512 + 72],
                block[512 + 80],
                block[512 + 84],
                block[1024],
            ) = (2, 1, 128, 1);
            block[1024 + 32..1024 + 40].copy_from_slice(&PARTITION[0].to_le_bytes());
            block[1024 + 40..1024 + 48].copy_from_slice(&PARTITION[1].to_le_bytes());
        }
        block
    }

    /// Returns the image, compressed with xz. The format allows several streams in a row, so the
    /// free space repeats one.
    pub(crate) fn compressed(&self) -> io::Result<Vec<u8>> {
        let free = self.blocks - START - 1;
        let empty = |blocks: usize| compress(&vec![0; blocks * BLOCK_SIZE], CheckType::None);
        let mut image = compress(
            &(0..START)
                .map(|index| self.block(index))
                .collect::<Vec<_>>()
                .concat(),
            CheckType::Crc64,
        )?;
        if free >= RUN {
            image.extend(empty(RUN)?.repeat(free / RUN));
        }
        if !free.is_multiple_of(RUN) {
            image.extend(empty(free % RUN)?);
        }
        image.extend(compress(&self.block(self.blocks - 1), CheckType::Crc64)?);
        Ok(image)
    }

    /// Reads a disk. Returns `None` if a block is missing or has another content, because such a
    /// disk does not boot.
    pub fn read<'b>(block: impl Fn(usize) -> Option<&'b [u8]>) -> Option<Self> {
        let first = block(0)?.split(|byte| *byte == b'\n').next()?;
        let parts: Vec<&str> = std::str::from_utf8(first).ok()?.split(' ').collect();
        let ["talos", talos, schematic, architecture, _] = parts.as_slice() else {
            return None;
        };
        let disks = [DiskImageSize::Real, DiskImageSize::Small]
            .map(|size| Self::new(talos, schematic, architecture, size));
        disks.into_iter().find(|disk| {
            (0..START)
                .chain([disk.blocks - 1])
                .all(|index| block(index) == Some(&disk.block(index)))
        })
    }
}

fn compress(data: &[u8], check_type: CheckType) -> io::Result<Vec<u8>> {
    let mut writer = XzWriter::new(
        Vec::new(),
        XzOptions {
            check_type,
            ..XzOptions::with_preset(0)
        },
    )?;
    writer.write_all(data)?;
    writer.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_free_space_can_contain_anything() {
        let disk = Disk::new("v1.14.1", "0123", "amd64", DiskImageSize::Real);
        let blocks = [0, 1, 2, 3, 22_385].map(|index| (index, disk.block(index)));
        let read_without = |missing: usize| {
            Disk::read(|wanted| {
                blocks
                    .iter()
                    .find(|(index, _)| *index == wanted && wanted != missing)
                    .map(|it| it.1.as_slice())
            })
        };
        assert_eq!(read_without(START), Some(disk));
        assert_eq!(
            read_without(EMPTY),
            None,
            "an empty block of the partition is missing"
        );
        assert_eq!(
            read_without(22_385),
            None,
            "the backup of the GPT is missing"
        );
    }
}
