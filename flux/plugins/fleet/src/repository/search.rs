//! Chooses the files in which commands search for clusters, and for manifests that no cluster reads.
//!
//! Any YAML or JSON file could be one, but a repository can also have thousands of fixtures, or a
//! few large dumps. Those must cost no time, so a large folder is judged by a sample. No build
//! depends on this choice.

use std::collections::BTreeMap;

use super::file::File;

/// The YAML or the JSON files below a top-level folder are all searched up to this number and size.
const MAX_FILES: usize = 200;
const MAX_BYTES: u64 = 2 << 20;
const SAMPLES: usize = 32;
const MAX_SAMPLE_BYTES: u64 = 256 << 10;

/// Returns the files to search, in their order.
pub(super) fn candidates(sorted: &[File]) -> Vec<File> {
    let mut candidates = Vec::new();
    let mut groups: BTreeMap<(&str, bool), Vec<&File>> = BTreeMap::new();
    for file in sorted {
        let path = file.path();
        let is_json = match path.as_bytes() {
            [.., b'.', b'j', b's', b'o', b'n'] => true,
            [.., b'.', b'y', b'a', b'm', b'l'] | [.., b'.', b'y', b'm', b'l'] => false,
            _ if path.ends_with("Kustomization") => false,
            _ => continue,
        };
        if !is_json && has_telling_name(path) {
            candidates.push(file);
        } else {
            let folder = path.split_once('/').map_or("", |(folder, _)| folder);
            groups.entry((folder, is_json)).or_default().push(file);
        }
    }
    let groups = groups.into_values();
    let searched = groups.filter(|files| is_small(files) || has_manifest_in_sample(files));
    candidates.extend(searched.flatten());
    candidates.sort_by_key(|file| file.path());
    candidates.into_iter().cloned().collect()
}

fn has_telling_name(path: &str) -> bool {
    let words = ["ustomization", "Chart.", "cluster", "flux", "instance"];
    words.iter().any(|word| path.contains(word))
}

fn is_small(files: &[&File]) -> bool {
    files.len() <= MAX_FILES
        && files.iter().filter_map(|file| file.size()).sum::<u64>() <= MAX_BYTES
}

fn has_manifest_in_sample(files: &[&File]) -> bool {
    let sample = files.iter().step_by(files.len().div_ceil(SAMPLES));
    sample
        .filter(|file| file.size().is_some_and(|size| size <= MAX_SAMPLE_BYTES))
        .filter_map(|file| user_files::decode(&file.read().ok()?).ok())
        .any(|text| text.contains("apiVersion"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leaves_out_only_large_folders_without_manifests() {
        let file = |path: &str, text: &str| File::Memory(path.into(), text.as_bytes().into());
        let many = |folder: &'static str, extension: &'static str, text: &'static str| {
            (0..=MAX_FILES).map(move |index| file(&format!("{folder}/{index}.{extension}"), text))
        };
        let searched = [
            file("fixtures/flux/sync.yaml", ""),
            file("fixtures/web/kustomization.yaml", ""),
            file("small/values.yaml", ""),
        ];
        let manifests = many("apps", "yaml", "apiVersion: v1");
        let searched: Vec<File> = manifests.chain(searched).collect();
        let mut all = searched.clone();
        all.extend(many("apps", "json", "{}").chain(many("fixtures", "yml", "a: b")));
        all.push(file("dump.yaml", &"a: b\n".repeat(1 << 20)));
        all.push(file("small/notes.txt", ""));

        let found = candidates(&all);

        let mut expected: Vec<&str> = searched.iter().map(File::path).collect();
        expected.sort_unstable();
        assert_eq!(found.iter().map(File::path).collect::<Vec<_>>(), expected);
    }
}
