//! Downloads the chart of a pin.

use super::pins::{Origin, Pin};
use crate::downloads::Downloads;
use crate::error::Result;

/// Returns what the pin of a chart selects now, in the format of [`Pin::selecting`].
pub(crate) fn select(downloads: &Downloads, pin: &Pin) -> Result<String> {
    match &pin.origin {
        Origin::HelmRepository(url) => downloads.chart_version(url, &pin.name, &pin.version),
        Origin::Oci { url, reference } => {
            let (tag, digest) = downloads.resolve(url, reference)?;
            Ok(format!("{tag}@{digest}"))
        }
        _ => Ok(pin.version.clone()),
    }
}

/// Returns the archive of a chart, or nothing if the pin is not a chart.
pub(crate) fn download_chart(downloads: &Downloads, pin: &Pin) -> Result<Option<Vec<u8>>> {
    let archive = match &pin.origin {
        Origin::HelmRepository(url) => downloads.indexed_chart(url, &pin.name, &pin.version),
        Origin::Oci { url, reference } => downloads.oci_chart(url, reference),
        _ => return Ok(None),
    };
    archive.map(Some)
}
