//! The addresses and the arguments in a repository's Terraform roots. `terraform fmt` has formatted
//! all files, so the start of a line says how deep it is nested.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use test_support::folders::entries;

use super::archive::Texts;

/// A block at the top of a file.
struct Block<'t> {
    /// The type and the labels.
    words: Vec<&'t str>,
    /// The lines of each value, with single spaces.
    arguments: BTreeMap<&'t str, Vec<String>>,
}

fn blocks(text: &str) -> Vec<Block<'_>> {
    let mut blocks: Vec<Block<'_>> = Vec::new();
    let mut argument = "";
    for line in text.lines() {
        let mut words = line.split_whitespace();
        let starts_with_name = |text: &str| text.starts_with(char::is_alphabetic);
        if starts_with_name(line) && line.contains('{') {
            blocks.push(Block {
                words: words.map(|word| word.trim_matches('"')).collect(),
                arguments: BTreeMap::new(),
            });
        } else if let Some((block, inner)) = blocks.last_mut().zip(line.strip_prefix("  ")) {
            if starts_with_name(inner) {
                argument = words.next().unwrap();
            }
            let words: Vec<&str> = words.filter(|word| *word != "=").collect();
            let lines = block.arguments.entry(argument).or_default();
            lines.push(words.join(" "));
        }
    }
    blocks
}

/// What a root and its modules declare.
#[derive(Default)]
struct Declarations {
    resources: BTreeSet<String>,
    /// The addresses `from` and `to` of each `moved` block.
    moves: Vec<[String; 2]>,
}

impl Declarations {
    /// `product` is a checkout with the modules.
    fn of_root(text: &str, product: &Path) -> Self {
        let mut declarations = Self::default();
        declarations.add(text, "", product);
        declarations
    }

    /// Adds a file of the module with the address `prefix`. `folder` is that module's, or for a root
    /// the product's.
    fn add(&mut self, text: &str, prefix: &str, folder: &Path) {
        for Block { words, arguments } in blocks(text) {
            match words[..] {
                ["resource", kind, name, ..] => {
                    self.resources.insert(format!("{prefix}{kind}.{name}"));
                }
                ["moved", ..] => {
                    let address = |key| format!("{prefix}{}", arguments[key][0]);
                    self.moves.push(["from", "to"].map(address));
                }
                ["module", name, ..] => {
                    // A root has `git::URL//PATH?ref=COMMIT`, and a module a relative path.
                    let source = arguments["source"][0].trim_matches('"');
                    let path = source.rsplit("//").next().unwrap().split('?').next();
                    let module = folder.join(path.unwrap());
                    let prefix = format!("{prefix}module.{name}.");
                    for file in entries(&module) {
                        if file.extension().is_some_and(|extension| extension == "tf") {
                            self.add(&fs::read_to_string(file).unwrap(), &prefix, &module);
                        }
                    }
                }
                _ => {}
            }
        }
    }

    /// Returns whether Terraform keeps the resource that a state has at an address.
    fn keeps(&self, address: &str) -> bool {
        let moved = |[from, to]: &[String; 2]| {
            let rest = address.strip_prefix(from.as_str())?;
            (rest.is_empty() || rest.starts_with('.')).then(|| format!("{to}{rest}"))
        };
        let mut targets = self.moves.iter().filter_map(moved);
        self.resources.contains(address) || targets.any(|target| self.keeps(&target))
    }
}

/// Returns the text of each root, with its folder.
fn roots(files: &Texts) -> impl Iterator<Item = (&str, &str)> {
    let files = files.iter();
    files.filter_map(|(path, text)| Some((path.strip_suffix("/main.tf")?, text.as_str())))
}

/// Returns a text for each root, with a line for each resource.
pub(super) fn addresses(files: &Texts, product: &Path) -> Texts {
    let list = |(root, text): (&str, &str)| {
        let resources = Declarations::of_root(text, product).resources;
        assert!(!resources.is_empty(), "{root} has no resources");
        let lines = resources.into_iter().map(|address| address + "\n");
        (root.to_owned(), lines.collect())
    };
    roots(files).map(list).collect()
}

/// Returns a line for each frozen address whose resource today's roots would delete.
pub(super) fn lost_addresses(frozen: &Texts, files: &Texts, product: &Path) -> Vec<String> {
    let mut lost = Vec::new();
    for (root, addresses) in frozen {
        let text = files.get(&format!("{root}/main.tf"));
        let today = Declarations::of_root(text.map_or("", String::as_str), product);
        let addresses = addresses.lines().filter(|address| !today.keeps(address));
        lost.extend(addresses.map(|address| format!("{root} loses {address}")));
    }
    lost
}

/// Returns a line for each argument of a module that two versions of a repository do not share,
/// and one for each new module.
pub(super) fn changed_arguments(before: &Texts, after: &Texts) -> Vec<String> {
    let [before, after] = [before, after].map(|files| {
        let mut all = BTreeSet::new();
        for (root, text) in roots(files) {
            for Block { words, arguments } in blocks(text) {
                let ["module", module, ..] = words[..] else {
                    continue;
                };
                for (key, mut lines) in arguments.into_iter().filter(|(key, _)| *key != "source") {
                    // The order of an object's attributes means nothing.
                    lines.sort();
                    all.insert((root.to_owned(), module.to_owned(), key.to_owned(), lines));
                }
            }
        }
        all
    });
    let changed = before.symmetric_difference(&after);
    let describe = changed.map(|(root, module, key, _)| {
        if before.iter().any(|old| (&old.0, &old.1) == (root, module)) {
            format!("{root} changes the argument {module}.{key}")
        } else {
            format!("{root} adds the module {module}")
        }
    });
    describe.collect()
}
