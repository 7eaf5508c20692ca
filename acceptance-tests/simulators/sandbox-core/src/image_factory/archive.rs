//! Disk images for Google Cloud. They are gzipped like the real ones, but contain only a
//! description of the disk, and no tar.

use std::io::{self, Read as _, Write as _};

use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;

use super::disk::{Disk, DiskImageSize};

pub(super) fn write(disk: &Disk, size: DiskImageSize) -> io::Result<Vec<u8>> {
    let mut archive = GzEncoder::new(Vec::new(), Compression::none());
    write!(
        archive,
        "{} {} {} ",
        disk.talos, disk.schematic, disk.architecture
    )?;
    // The larger size is enough for an upload in several chunks.
    archive.write_all(&vec![
        0;
        if size == DiskImageSize::Real {
            20 << 20
        } else {
            1 << 10
        }
    ])?;
    archive.finish()
}

/// Returns `None` if a byte is missing or wrong.
pub fn read(archive: &[u8]) -> Option<Disk> {
    let mut content = String::new();
    GzDecoder::new(archive).read_to_string(&mut content).ok()?;
    let mut words = content.split(' ');
    Some(Disk::new(
        words.next()?,
        words.next()?,
        words.next()?,
        DiskImageSize::Real,
    ))
}
