//! Finds the versions of charts and images in the GitOps tree, without the patterns of
//! `set-version` or Renovate.

use regex_lite::Regex;

use crate::checkout::{files, read};

#[derive(Debug)]
pub(crate) struct Pin {
    pub(crate) file: String,
    pub(crate) line: usize,
}

/// Returns every line with a version of three numbers that is a value or the tag of an image.
pub(crate) fn pins() -> Vec<Pin> {
    let version =
        Regex::new(r#"(?:: ["']?|[a-z]:)(v?\d+\.\d+\.\d+(?:-[\w.]+)?)(?:$|["' ,@])"#).unwrap();
    let is_manifest = |file: &String| {
        file.starts_with("flux/")
            && !file.starts_with("flux/plugins/")
            && file.rsplit('.').next() == Some("yaml")
    };
    let mut pins = Vec::new();
    for file in files().into_iter().filter(is_manifest) {
        let text = read(&file);
        // Flux ignores the version of a chart from Git, and the tags of InferaDB are not in
        // versions.yaml.
        let has_chart_from_git =
            text.contains("kind: HelmRelease") && text.contains("kind: GitRepository");
        for (line, text) in (1..).zip(text.lines()) {
            let is_inferadb = file.starts_with("flux/clusters/") && !file.contains("/flux-system/");
            if is_inferadb || (has_chart_from_git && text.trim_start().starts_with("version:")) {
                continue;
            }
            if version.is_match(text.split('#').next().unwrap()) {
                let file = file.clone();
                pins.push(Pin { file, line });
            }
        }
    }
    assert!(pins.len() > 40, "{pins:?}");
    pins
}
