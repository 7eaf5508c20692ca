//! Shares expensive results between tests, which each run in a process of their own.

use std::fmt::Write as _;
use std::fs::{self, File};
use std::path::{Path, PathBuf};

use crate::folders::entries;

/// Calls `create` with the empty `folder`, unless it has filled the folder since the last change to
/// a file in `inputs`. Other processes wait meanwhile.
pub fn cached(folder: &Path, inputs: &[PathBuf], create: impl FnOnce(&Path)) {
    fs::create_dir_all(folder.parent().unwrap()).unwrap();
    let lock = File::create(folder.with_extension("lock")).unwrap();
    lock.lock().unwrap();
    let mut key = String::new();
    for input in inputs {
        describe(input, &mut key);
    }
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

fn describe(path: &Path, key: &mut String) {
    let metadata = fs::metadata(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    if metadata.is_dir() {
        for entry in entries(path) {
            describe(&entry, key);
        }
    } else {
        writeln!(
            key,
            "{} {} {:?}",
            path.display(),
            metadata.len(),
            metadata.modified().unwrap()
        )
        .unwrap();
    }
}
