//! Decodes the data files of a backup as a restore does (apple/foundationdb 7.3.79,
//! `decodeRangeFileBlock` and `decodeMutationLogFileBlock` in `fdbclient/FileBackupAgent.actor.cpp`).
//!
//! A block has a header, strings with their lengths, and padding. It has no checksum.

use anyhow::{Result, ensure};
use tokio::io::{AsyncRead, AsyncReadExt as _};

const PADDING: u8 = 0xff;
/// FoundationDB writes blocks of a megabyte. Anybody who can write to the bucket chooses a name.
const MAX_BLOCK_BYTES: u64 = 64 << 20;

#[derive(Clone, Copy)]
enum Kind {
    Range,
    Log,
}

/// Returns the offset of the first invalid block. Files of other kinds have none.
pub(super) async fn find_invalid(
    key: &str,
    mut file: impl AsyncRead + Unpin,
) -> Result<Option<u64>> {
    let Some((kind, block_size)) = format_of(key) else {
        return Ok(None);
    };
    ensure!(
        (1..=MAX_BLOCK_BYTES).contains(&block_size),
        "{key} has an invalid block size"
    );
    let mut offset = 0;
    let mut block = Vec::new();
    while (&mut file).take(block_size).read_to_end(&mut block).await? > 0 {
        if !is_valid(&block, kind) {
            return Ok(Some(offset));
        }
        offset += block_size;
        block.clear();
    }
    Ok(None)
}

/// Reads `range,…,BLOCK_SIZE` or `log,…,BLOCK_SIZE`.
fn format_of(key: &str) -> Option<(Kind, u64)> {
    let name = key.rsplit('/').next()?;
    let kind = match name.split_once(',')?.0 {
        "range" => Kind::Range,
        "log" => Kind::Log,
        _ => return None,
    };
    Some((kind, name.rsplit(',').next()?.parse().ok()?))
}

fn is_valid(block: &[u8], kind: Kind) -> bool {
    let header: u32 = match kind {
        Kind::Range => 1001,
        Kind::Log => 2001,
    };
    let strings = block
        .strip_prefix(&header.to_le_bytes())
        .and_then(count_strings);
    strings.is_some_and(|strings| match kind {
        // Its first key, and then pairs or its last key.
        Kind::Range => strings >= 2,
        // Pairs of a key and a value.
        Kind::Log => strings % 2 == 0,
    })
}

/// Returns `None` unless only padding follows the strings.
fn count_strings(mut rest: &[u8]) -> Option<usize> {
    let mut count = 0;
    while let Some((length, after)) = rest.split_first_chunk().filter(|(it, _)| it[0] != PADDING) {
        rest = after.get(usize::try_from(u32::from_be_bytes(*length)).ok()?..)?;
        count += 1;
    }
    rest.iter().all(|byte| *byte == PADDING).then_some(count)
}
