//! Named texts in one file. As single files, a frozen repository would be read by Git, Renovate and
//! every linter of this repository.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

/// Starts the line with the name of a text.
const MARK: &str = "==> ";

pub(super) type Texts = BTreeMap<String, String>;

pub(super) fn write(file: &Path, texts: &Texts) {
    let parts = texts
        .iter()
        .flat_map(|(name, text)| [MARK, name, "\n", text]);
    fs::create_dir_all(file.parent().unwrap()).unwrap();
    fs::write(file, parts.collect::<String>()).unwrap();
    assert_eq!(read(file), *texts, "a text lacks its last line break");
}

pub(super) fn read(file: &Path) -> Texts {
    let mut texts: Vec<(String, String)> = Vec::new();
    for line in fs::read_to_string(file).unwrap().split_inclusive('\n') {
        match line.strip_prefix(MARK) {
            Some(name) => texts.push((name.trim_end().to_owned(), String::new())),
            None => texts.last_mut().unwrap().1 += line,
        }
    }
    texts.into_iter().collect()
}
