//! Finds the size and the partitions of a disk image.

use std::ops::RangeInclusive;

/// Size of a block in the EBS direct APIs.
pub(super) const BLOCK_SIZE: usize = 512 * 1024;
/// Size of a sector in Talos' images for clouds.
const SECTOR_SIZE: usize = 512;
/// Minimum size of an entry of the partition table.
const MIN_ENTRY_SIZE: usize = 128;

fn header(start: &[u8]) -> Option<&[u8]> {
    start
        .get(SECTOR_SIZE..2 * SECTOR_SIZE)
        .filter(|header| header.starts_with(b"EFI PART"))
}

/// Returns the size of a disk in GiB, rounded up. `start` is its first block. Returns `None` if it
/// has no GPT.
///
/// The size is needed before the first block can be written, but xz has it only at the end. The GPT
/// names the sector of its backup, which is the last one (UEFI specification, 5.3.1).
pub(super) fn size_gib(start: &[u8]) -> Option<i64> {
    let last_sector = long(header(start)?, 32)?;
    i64::try_from(last_sector / ((1 << 30) / SECTOR_SIZE as u64) + 1).ok()
}

/// Returns the indexes of the blocks in each partition. `start` is the first block of the disk.
/// Returns `None` if it has no GPT.
pub(super) fn blocks_by_partition(start: &[u8]) -> Option<Vec<RangeInclusive<i32>>> {
    let header = header(start)?;
    let table_start = usize::try_from(long(header, 72)?)
        .ok()?
        .checked_mul(SECTOR_SIZE)?;
    let count = int(header, 80)?;
    let entry_size = int(header, 84)?;
    if entry_size < MIN_ENTRY_SIZE {
        return None;
    }
    let table_end = table_start.checked_add(count.checked_mul(entry_size)?)?;
    let entries = start.get(table_start..table_end)?.chunks_exact(entry_size);
    // An unused entry has no type.
    let used = entries.filter(|entry| entry.iter().take(16).any(|byte| *byte != 0));
    used.map(|entry| Some(block_of(long(entry, 32)?)..=block_of(long(entry, 40)?)))
        .collect()
}

fn block_of(sector: u64) -> i32 {
    i32::try_from(sector / (BLOCK_SIZE / SECTOR_SIZE) as u64).unwrap_or(i32::MAX)
}

fn long(bytes: &[u8], start: usize) -> Option<u64> {
    Some(u64::from_le_bytes(
        bytes.get(start..start + 8)?.try_into().ok()?,
    ))
}

fn int(bytes: &[u8], start: usize) -> Option<usize> {
    usize::try_from(u32::from_le_bytes(
        bytes.get(start..start + 4)?.try_into().ok()?,
    ))
    .ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rounds_the_size_up_to_whole_gib() {
        let size = |mib: u64| {
            let mut start = vec![0; 1024];
            start[512..520].copy_from_slice(b"EFI PART");
            start[544..552].copy_from_slice(&(mib * 2048 - 1).to_le_bytes());
            size_gib(&start)
        };
        assert_eq!([3, 8192, 8193, 11_193].map(size), [1, 8, 9, 11].map(Some));
        assert_eq!(size_gib(&[0; 1024]), None);
    }
}
