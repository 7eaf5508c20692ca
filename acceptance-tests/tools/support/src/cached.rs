//! Shares expensive results between tests, which each run in a process of their own.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use crate::folders::files_below;

/// Calls `create` with the empty `folder`, unless it has filled the folder since the last change to
/// a file in `inputs`. Other processes wait meanwhile.
pub fn cached(folder: &Path, inputs: &[PathBuf], create: impl FnOnce(&Path)) {
    fs::create_dir_all(folder.parent().unwrap()).unwrap();
    let lock = File::create(folder.with_extension("lock")).unwrap();
    lock.lock().unwrap();
    let files = inputs.iter().flat_map(|input| files_below(input));
    let key: String = files.map(|file| describe(&file)).collect();
    let key_file = folder.with_extension("key");
    if folder.is_dir() && fs::read_to_string(&key_file).is_ok_and(|previous| previous == key) {
        return;
    }
    let _ = fs::remove_file(&key_file);
    let _ = fs::remove_dir_all(folder);
    fs::create_dir(folder).unwrap();
    create(folder);
    fs::write(key_file, key).unwrap();
}

/// Returns a line that changes when a file does.
fn describe(file: &Path) -> String {
    let metadata = fs::metadata(file).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
    let modified = metadata.modified().unwrap();
    format!("{} {} {modified:?}\n", file.display(), metadata.len())
}
