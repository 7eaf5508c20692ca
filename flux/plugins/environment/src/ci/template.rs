//! Fills in the files in `templates`. Their placeholders have the form `@NAME@`, because GitHub and
//! the shell use braces and `$`.

/// Texts by placeholder.
#[derive(Default)]
pub(super) struct Placeholders(Vec<(String, String)>);

impl Placeholders {
    /// Adds a placeholder. Its text can contain the earlier ones.
    pub(super) fn with(mut self, name: &str, text: &str) -> Self {
        let text = self.fill(text).trim_end().to_owned();
        self.0.push((format!("@{name}@"), text));
        self
    }

    /// A placeholder that is alone on its line stands for any number of lines with its indentation.
    pub(super) fn fill(&self, template: &str) -> String {
        let mut lines = Vec::new();
        for line in template.lines() {
            if let Some((name, text)) = self.0.iter().find(|(name, _)| name == line.trim()) {
                lines.extend(text.lines().map(|part| line.replace(name, part)));
            } else {
                let replace =
                    |line: String, (name, text): &(String, String)| line.replace(name, text);
                lines.push(self.0.iter().fold(line.to_owned(), replace));
            }
        }
        lines.join("\n") + "\n"
    }
}
