//! Predicts whether a release fits into the Secret in which Helm stores it: as JSON, compressed with
//! gzip, and then in Base64 (`encodeRelease` in Helm's `pkg/storage/driver`).

use std::io::Write as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use flate2::Compression;
use flate2::write::GzEncoder;

use super::template::Request;
use crate::repository::source_ignore::SourceIgnore;

const MAX_SECRET_BYTES: usize = 1 << 20;
/// Go's gzip gives slightly other sizes, so a release at the limit is not reported.
const TOLERANCE: usize = MAX_SECRET_BYTES / 50;

/// Returns why Helm cannot store a release with this output of `helm template`.
pub(super) fn check_size(request: &Request<'_>, output: &str) -> Result<(), String> {
    let mut release = request.values.to_string();
    let mut ignore = SourceIgnore::without_defaults();
    let patterns = request.chart.bytes(".helmignore").unwrap_or_default();
    ignore.add(&String::from_utf8_lossy(&patterns), "");
    // Helm does not store the files of dependencies, and has `crds` folders only as files.
    let files = request.chart.files_below("").into_iter();
    for path in files.filter(|path| !path.starts_with("charts/") && !ignore.excludes(path)) {
        let content = request.chart.bytes(path).unwrap_or_default();
        if path != "values.yaml" {
            STANDARD.encode_string(content, &mut release);
        }
    }
    let is_template = |source: &&str| {
        let file = source.lines().next().unwrap_or_default();
        file.contains("/templates/")
    };
    release.extend(output.split("---\n# Source: ").filter(is_template));
    // Each level gives a smaller result than the one before, but takes much longer.
    let mut size = 0;
    for level in [
        Compression::none(),
        Compression::fast(),
        Compression::best(),
    ] {
        let mut encoder = GzEncoder::new(Vec::new(), level);
        let compressed = encoder.write_all(release.as_bytes()).and(encoder.finish());
        size = compressed.map_or(0, |bytes| bytes.len().div_ceil(3) * 4);
        if size <= MAX_SECRET_BYTES + TOLERANCE {
            return Ok(());
        }
    }
    Err(format!(
        "the release needs about {} KiB, but Helm stores it in a Secret of at most 1024 KiB. List \
         the chart's unneeded files in `.helmignore`, or move large objects out of the chart.",
        size >> 10
    ))
}
