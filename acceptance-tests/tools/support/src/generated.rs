//! Compares committed files with what their generators make. A generator that needs the product's
//! crates is a test, so that nothing is compiled a second time for it.

use std::path::Path;
use std::{env, fs};

use crate::repository;

/// The variable with which `cargo xtask generate` names a folder for the files that have changed.
pub const OUTPUT_VARIABLE: &str = "INFERADB_GENERATED";

/// Asserts that a file of the repository has this content, or that it is absent if the content is
/// empty. For `cargo xtask generate`, the content goes into that command's folder instead.
#[track_caller]
pub fn assert_up_to_date(path: &str, content: &str) {
    if fs::read_to_string(repository().join(path)).unwrap_or_default() == content {
        return;
    }
    let Some(folder) = env::var_os(OUTPUT_VARIABLE) else {
        panic!("{path} is out of date. Run `make docs`.");
    };
    let file = Path::new(&folder).join(path);
    fs::create_dir_all(file.parent().unwrap()).unwrap();
    fs::write(file, content).unwrap();
}
