//! The templates of a chart, and what they ask a cluster.

use super::lookups;
use crate::repository::tree::Tree;

/// Returns the text of each template of a chart and of its subcharts.
pub(super) fn templates(chart: &Tree) -> impl Iterator<Item = String> {
    let files = chart.files_below("").into_iter();
    files
        .filter(|path| path.split('/').any(|part| part == "templates"))
        .filter_map(|path| chart.text(path).ok())
}

/// What a chart asks a cluster.
#[derive(Default)]
pub(super) struct Questions {
    /// The lines that ask for APIs.
    api_lines: Vec<String>,
    pub(super) uses_lookup: bool,
}

impl Questions {
    pub(super) fn of(chart: &Tree) -> Self {
        let asks = |line: &&str| line.contains("APIVersions") || line.contains("apiVersions");
        let mut questions = Self::default();
        for text in templates(chart) {
            let lines = text.lines().filter(asks).map(str::to_owned);
            questions.api_lines.extend(lines);
            questions.uses_lookup |= lookups::is_called_in(&text);
        }
        questions
    }

    /// Whether the chart asks for the group of an API.
    pub(super) fn include(&self, api: &str) -> bool {
        let group = api.split('/').next().unwrap_or(api);
        self.api_lines.iter().any(|line| line.contains(group))
    }
}
