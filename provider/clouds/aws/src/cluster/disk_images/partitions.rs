//! Finds the partitions of a disk image.

use std::ops::RangeInclusive;

use super::blocks::BLOCK_SIZE;

/// Size of a sector in Talos' images for clouds.
const SECTOR_SIZE: usize = 512;
/// Minimum size of an entry of the partition table.
const MIN_ENTRY_SIZE: usize = 128;

/// Returns the indexes of the blocks in each partition. `start` is the first block of the disk. Returns `None` if it has no GPT.
pub(super) fn blocks_by_partition(start: &[u8]) -> Option<Vec<RangeInclusive<i32>>> {
    let header = start.get(SECTOR_SIZE..2 * SECTOR_SIZE)?;
    if !header.starts_with(b"EFI PART") {
        return None;
    }
    let table_start = usize::try_from(long(header, 72)?).ok()?.checked_mul(SECTOR_SIZE)?;
    let (count, entry_size) = (int(header, 80)?, int(header, 84)?);
    if entry_size < MIN_ENTRY_SIZE {
        return None;
    }
    let table_end = table_start.checked_add(count.checked_mul(entry_size)?)?;
    let entries = start.get(table_start..table_end)?.chunks_exact(entry_size);
    // An unused entry has no type.
    let used = entries.filter(|entry| entry.iter().take(16).any(|byte| *byte != 0));
    used.map(|entry| Some(block_of(long(entry, 32)?)..=block_of(long(entry, 40)?))).collect()
}

fn block_of(sector: u64) -> i32 {
    i32::try_from(sector / (BLOCK_SIZE / SECTOR_SIZE) as u64).unwrap_or(i32::MAX)
}

fn long(bytes: &[u8], start: usize) -> Option<u64> {
    Some(u64::from_le_bytes(bytes.get(start..start + 8)?.try_into().ok()?))
}

fn int(bytes: &[u8], start: usize) -> Option<usize> {
    usize::try_from(u32::from_le_bytes(bytes.get(start..start + 4)?.try_into().ok()?)).ok()
}
