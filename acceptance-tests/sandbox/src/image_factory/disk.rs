//! Disk images. They contain what a node needs to know about itself, in several blocks with empty ones between them.
//!
//! Like Talos' images, they have a partition for booting, and free space behind it.

use std::io::Write;

use lzma_rust2::{XzOptions, XzWriter};

/// Size of a block in the EBS direct APIs.
pub(crate) const BLOCK_SIZE: usize = 512 * 1024;
/// Size of the disk image. The last block is incomplete.
const SIZE: usize = 5 * BLOCK_SIZE + BLOCK_SIZE / 2;
/// Blocks that are not empty.
const WRITTEN: [usize; 4] = [0, 1, 3, 5];
/// First and last sector of the partition, which has the blocks 1 to 3.
const PARTITION: [u64; 2] = [1024, 4095];
/// The empty block in the free space. Talos wipes the partitions that it creates there (`volumes/partition.go`), so it can
/// contain anything.
const FREE: usize = 4;

/// What a disk image contains.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Disk {
    /// Version of Talos.
    pub(crate) talos: String,
    /// ID of the schematic.
    pub(crate) schematic: String,
    /// `amd64` or `arm64`.
    pub(crate) architecture: String,
}

impl Disk {
    pub(crate) fn new(talos: &str, schematic: &str, architecture: &str) -> Self {
        Self { talos: talos.to_owned(), schematic: schematic.to_owned(), architecture: architecture.to_owned() }
    }

    fn raw(&self) -> Vec<u8> {
        let mut raw = vec![0; SIZE];
        for block in WRITTEN {
            let text = format!("talos {} {} {} {block}\n", self.talos, self.schematic, self.architecture);
            raw[block * BLOCK_SIZE..][..text.len()].copy_from_slice(text.as_bytes());
        }
        // The GPT: its signature, the sector, number and size of its entries, and an entry with a type.
        raw[512..520].copy_from_slice(b"EFI PART");
        (raw[512 + 72], raw[512 + 80], raw[512 + 84], raw[1024]) = (2, 1, 128, 1);
        raw[1024 + 32..1024 + 40].copy_from_slice(&PARTITION[0].to_le_bytes());
        raw[1024 + 40..1024 + 48].copy_from_slice(&PARTITION[1].to_le_bytes());
        raw
    }

    /// Returns the image, compressed with xz.
    pub(crate) fn compressed(&self) -> std::io::Result<Vec<u8>> {
        let mut writer = XzWriter::new(Vec::new(), XzOptions::with_preset(0))?;
        writer.write_all(&self.raw())?;
        writer.finish()
    }

    /// Reads a disk. Returns `None` if a block is missing or has another content, because such a disk does not boot.
    pub(crate) fn read<'b>(block: impl Fn(usize) -> Option<&'b [u8]>) -> Option<Self> {
        let first = block(0)?.split(|byte| *byte == b'\n').next()?;
        let parts: Vec<&str> = std::str::from_utf8(first).ok()?.split(' ').collect();
        let ["talos", talos, schematic, architecture, _] = parts.as_slice() else { return None };
        let disk = Self::new(talos, schematic, architecture);
        let is_intact = disk.raw().chunks(BLOCK_SIZE).enumerate().all(|(index, expected)| {
            index == FREE
                || block(index)
                    .is_some_and(|stored| stored.starts_with(expected) && stored[expected.len()..].iter().all(|byte| *byte == 0))
        });
        is_intact.then_some(disk)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_free_space_can_contain_anything() {
        let disk = Disk::new("v1.14.1", "0123", "amd64");
        let mut raw = disk.raw();
        raw.resize(6 * BLOCK_SIZE, 0);
        let read_without =
            |missing: usize| Disk::read(|index| (index != missing).then(|| &raw[index * BLOCK_SIZE..(index + 1) * BLOCK_SIZE]));
        assert_eq!(read_without(FREE), Some(disk));
        assert_eq!(read_without(2), None, "an empty block of the partition is missing");
    }
}
