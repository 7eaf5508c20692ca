//! A clone needs nothing beside it.

use crate::checkout::{files, read};

#[test]
fn only_the_ci_script_names_the_folder_beside_the_clone() {
    // In parts, so that this file does not name it.
    let folder = ["..", "shared"].join("/");
    let names_it = |line: &str| {
        line.match_indices(&folder).any(|(at, _)| {
            !line[at + folder.len()..].starts_with(|c: char| c.is_alphanumeric() || c == '-')
        })
    };
    let mut places = Vec::new();
    // The GitOps tree has folders of this name itself.
    let has_its_own = |file: &str| {
        let mut parents = file
            .match_indices('/')
            .map(|(at, _)| test_support::repository().join(&file[..at]));
        parents.any(|parent| parent.join("shared").is_dir())
    };
    for file in files()
        .into_iter()
        .filter(|file| file != ".ci/run" && !has_its_own(file))
    {
        places.extend(
            (1..)
                .zip(read(&file).lines())
                .filter(|(_, line)| names_it(line))
                .map(|(line, _)| format!("{file}:{line}")),
        );
    }
    assert!(
        places.is_empty(),
        "a clone does not have {folder}: {places:#?}"
    );
}
