//! A copy of the fleet in `fleet/`, where `==> PATH` starts a file. Faults edit its lines, as a
//! person would.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::path::Path;

use test_support::folders::entries;
use test_support::random::Random;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Finding {
    pub(crate) rule: String,
    pub(crate) file: String,
    pub(crate) line: usize,
}

/// The expected findings of a fault.
pub(crate) struct Expected {
    pub(crate) findings: Vec<Finding>,
    /// Additional arguments of `validate`.
    pub(crate) arguments: Vec<String>,
}

impl Expected {
    pub(crate) fn with(mut self, argument: &str) -> Self {
        self.arguments.push(argument.to_owned());
        self
    }
}

/// A line in a file.
#[derive(Clone, Debug)]
pub(crate) struct Location {
    pub(crate) file: String,
    /// Counted from 0.
    pub(crate) line: usize,
    pub(crate) text: String,
}

impl Location {
    /// Expects a finding in this line.
    pub(crate) fn expect_finding(&self, rule: &str) -> Expected {
        let finding = Finding {
            rule: rule.to_owned(),
            file: self.file.clone(),
            line: self.line + 1,
        };
        Expected {
            findings: vec![finding],
            arguments: Vec::new(),
        }
    }

    pub(crate) fn below(&self, lines: usize) -> Location {
        Location {
            file: self.file.clone(),
            line: self.line + lines,
            text: String::new(),
        }
    }
}

/// A manifest in a file.
#[derive(Clone, Debug)]
pub(crate) struct Document {
    pub(crate) file: String,
    /// The line of its first key, counted from 0.
    pub(crate) start: usize,
    /// The line after its last line.
    pub(crate) end: usize,
    pub(crate) api_version: String,
    pub(crate) kind: String,
    pub(crate) name: String,
}

#[derive(Clone)]
pub(crate) struct Tree {
    files: BTreeMap<String, Vec<String>>,
    before: BTreeMap<String, Vec<String>>,
}

impl Tree {
    /// Reads the fleet. It is not stored as YAML files, or the plugin would find its clusters in
    /// this repository.
    pub(crate) fn read() -> Self {
        let mut files: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for path in
            entries(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/plugin/faults/fleet"))
        {
            for file in std::fs::read_to_string(path).unwrap().split("==> ").skip(1) {
                let mut lines = file.lines().map(str::to_owned);
                files.insert(lines.next().unwrap(), lines.collect());
            }
        }
        Tree {
            before: files.clone(),
            files,
        }
    }

    pub(crate) fn write(&self, folder: &Path) {
        for (path, lines) in &self.files {
            let file = folder.join(path);
            std::fs::create_dir_all(file.parent().unwrap()).unwrap();
            std::fs::write(file, lines.join("\n") + "\n").unwrap();
        }
    }

    /// Lists the changed lines, for messages of failed tests.
    pub(crate) fn changes(&self) -> String {
        let mut out = String::new();
        for (path, lines) in self
            .files
            .iter()
            .filter(|(path, lines)| self.before.get(*path) != Some(*lines))
        {
            let before = self.before.get(path).cloned().unwrap_or_default();
            for (number_in_annotation, line) in lines
                .iter()
                .enumerate()
                .filter(|(_, line)| !before.contains(line))
            {
                let _ = writeln!(out, "  {path}:{}: {line}", number_in_annotation + 1);
            }
        }
        out
    }

    /// Returns the files that a kustomization.yaml lists as resources.
    fn resources(&self) -> BTreeSet<String> {
        let mut all = BTreeSet::new();
        for (path, lines) in self
            .files
            .iter()
            .filter(|(path, _)| path.ends_with("/kustomization.yaml"))
        {
            let folder = path.trim_end_matches("kustomization.yaml");
            let named = lines
                .iter()
                .filter_map(|line| line.trim().strip_prefix("- "))
                .map(|name| format!("{folder}{name}"));
            all.extend(named.filter(|path| self.files.contains_key(path)));
        }
        all
    }

    /// Returns all manifests, without patches.
    pub(crate) fn documents(&self) -> Vec<Document> {
        let mut all = Vec::new();
        for file in self.resources() {
            let lines = &self.files[&file];
            let mut start = 0;
            for end in
                (0..=lines.len()).filter(|end| lines.get(*end).is_none_or(|line| line == "---"))
            {
                let value = |key: &str| {
                    let value = lines[start..end]
                        .iter()
                        .find_map(|line| line.strip_prefix(key));
                    value.unwrap_or_default().trim().to_owned()
                };
                let first = (start..end)
                    .find(|line| lines[*line].starts_with(|c: char| c.is_ascii_alphabetic()));
                all.push(Document {
                    file: file.clone(),
                    start: first.unwrap_or(start),
                    end,
                    api_version: value("apiVersion:"),
                    kind: value("kind:"),
                    name: value("  name:"),
                });
                start = end + 1;
            }
        }
        all
    }

    /// Returns the manifests of a kind.
    pub(crate) fn of_kind(&self, kind: &str) -> Vec<Document> {
        self.documents()
            .into_iter()
            .filter(|one| one.kind == kind)
            .collect()
    }

    /// Returns the matching lines of a manifest.
    pub(crate) fn lines_of(
        &self,
        document: &Document,
        is_match: impl Fn(&str) -> bool,
    ) -> Vec<Location> {
        let lines = &self.files[&document.file];
        (document.start..document.end)
            .filter(|line| is_match(&lines[*line]))
            .map(|line| Location {
                file: document.file.clone(),
                line,
                text: lines[line].clone(),
            })
            .collect()
    }

    /// Returns the matching lines of all manifests.
    pub(crate) fn lines(&self, is_match: impl Fn(&Document, &str) -> bool) -> Vec<Location> {
        self.documents()
            .iter()
            .flat_map(|document| self.lines_of(document, |line| is_match(document, line)))
            .collect()
    }

    /// Returns the matching lines of files.
    pub(crate) fn lines_of_files(
        &self,
        is_file: impl Fn(&str) -> bool,
        is_match: impl Fn(&str) -> bool,
    ) -> Vec<Location> {
        let files = self.files.iter().filter(|(path, _)| is_file(path));
        let lines = files.flat_map(|(path, lines)| {
            lines
                .iter()
                .enumerate()
                .map(move |(line, text)| (path, line, text))
        });
        let fitting = lines.filter(|(_, _, text)| is_match(text));
        fitting
            .map(|(path, line, text)| Location {
                file: path.clone(),
                line,
                text: text.clone(),
            })
            .collect()
    }

    pub(crate) fn text(&self, location: &Location) -> &str {
        &self.files[&location.file][location.line]
    }

    pub(crate) fn set(&mut self, location: &Location, text: &str) {
        text.clone_into(&mut self.files.get_mut(&location.file).unwrap()[location.line]);
    }

    /// Adds a letter to the last word of a line.
    pub(crate) fn misspell(&mut self, location: &Location) {
        let text = format!("{}x", location.text.split(" #").next().unwrap().trim_end());
        self.set(location, &text);
    }

    /// Inserts lines after a location. Returns the location of the first.
    pub(crate) fn insert(&mut self, location: &Location, text: &str) -> Location {
        let lines = self.files.get_mut(&location.file).unwrap();
        let behind = location.line + 1;
        lines.splice(behind..behind, text.lines().map(str::to_owned));
        location.below(1)
    }

    /// Appends a manifest to a file. Returns the location of its first line.
    pub(crate) fn append(&mut self, file: &str, text: &str) -> Location {
        let lines = self.files.get_mut(file).unwrap();
        lines.push("---".to_owned());
        let line = lines.len();
        lines.extend(text.lines().map(str::to_owned));
        Location {
            file: file.to_owned(),
            line,
            text: String::new(),
        }
    }

    pub(crate) fn add_file(&mut self, path: &str, text: &str) {
        self.files
            .insert(path.to_owned(), text.lines().map(str::to_owned).collect());
    }

    /// Chooses a file of manifests with variables.
    pub(crate) fn choose_file(&self, random: &mut Random) -> String {
        let files: Vec<String> = self
            .resources()
            .into_iter()
            .filter(|path| is_substituted(path))
            .collect();
        random.choose(&files)
    }

    /// Returns the lines in which the pod specs of Deployments start.
    pub(crate) fn pods(&self) -> Vec<Location> {
        self.lines(|document, line| document.kind == "Deployment" && line == "    spec:")
    }
}

/// Whether Flux substitutes variables in a file. The root Kustomization and `sources` have none.
pub(crate) fn is_substituted(path: &str) -> bool {
    !path.starts_with("flux/clusters/") && !path.starts_with("flux/infrastructure/base/sources/")
}
