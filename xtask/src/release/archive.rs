//! Archives that depend only on the names and the content of their files.

use std::io::{Cursor, Write as _};

use anyhow::Result;
use flate2::Compression;
use flate2::write::GzEncoder;
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, DateTime, ZipWriter};

/// The time of all files: 1980-01-01, the first that a zip archive can store.
const MODIFIED: u64 = 315_532_800;

#[derive(Clone, Copy)]
pub(super) struct Entry<'a> {
    pub(super) name: &'a str,
    pub(super) mode: u32,
    pub(super) content: &'a [u8],
}

pub(super) fn zip(entries: &[Entry<'_>], level: u32) -> Result<Vec<u8>> {
    let options = SimpleFileOptions::default().last_modified_time(DateTime::DEFAULT);
    let options = match level {
        0 => options.compression_method(CompressionMethod::Stored),
        _ => options
            .compression_method(CompressionMethod::Deflated)
            .compression_level(Some(level.into())),
    };
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    for entry in entries {
        archive.start_file(entry.name, options.unix_permissions(entry.mode))?;
        archive.write_all(entry.content)?;
    }
    Ok(archive.finish()?.into_inner())
}

pub(super) fn tar_gz(entries: &[Entry<'_>], level: u32) -> Result<Vec<u8>> {
    let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::new(level)));
    for entry in entries {
        let mut header = tar::Header::new_ustar();
        header.set_entry_type(tar::EntryType::Regular);
        header.set_size(entry.content.len().try_into()?);
        header.set_mode(entry.mode);
        header.set_mtime(MODIFIED);
        header.set_uid(0);
        header.set_gid(0);
        archive.append_data(&mut header, entry.name, entry.content)?;
    }
    Ok(archive.into_inner()?.finish()?)
}
