//! Shell completion in Cobra's protocol, which the Flux CLI uses for its plugins. For
//! `__complete WORD... LAST`, prints one candidate per line, with an optional description after a
//! tab, and a directive for the shell in the last line.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use clap::{Arg, Command};
use inferadb_environment::Environment;
use inferadb_fleet::clusters;
use inferadb_fleet::repository::git::{enclosing_repository, git};
use inferadb_fleet::repository::tree::Tree;

/// The shell may offer files.
const FILES: u8 = 0;
/// The shell offers the candidates only.
const NO_FILES: u8 = 4;
/// The shell offers folders.
const FOLDERS: u8 = 16;

/// Candidates with their descriptions.
type Candidates = Vec<(String, String)>;

/// Returns the completion of the last word.
pub(crate) fn complete(program: &Command, words: &[String], with_descriptions: bool) -> String {
    let (candidates, directive) = complete_word(program, words);
    let mut out = String::new();
    for (candidate, description) in candidates {
        let _ = match description.lines().next() {
            Some(description) if with_descriptions && !description.is_empty() => {
                writeln!(out, "{candidate}\t{description}")
            }
            _ => writeln!(out, "{candidate}"),
        };
    }
    let _ = writeln!(out, ":{directive}");
    out
}

fn complete_word(program: &Command, words: &[String]) -> (Candidates, u8) {
    let Some((last, before)) = words.split_last() else {
        return (Vec::new(), NO_FILES);
    };
    let Some((name, before)) = before.split_first() else {
        let commands = program
            .get_subcommands()
            .filter(|command| !command.is_hide_set());
        let commands =
            commands.map(|command| (command.get_name().to_owned(), describe(command.get_about())));
        let help = ("help".to_owned(), "Print the help of a command".to_owned());
        return (with_prefix(commands.chain([help]), last), NO_FILES);
    };
    let Some(command) = program.find_subcommand(name) else {
        return (Vec::new(), NO_FILES);
    };
    if command.has_subcommands() {
        return complete_word(command, &words[1..]);
    }
    if before.iter().any(|word| word == "--") {
        return (Vec::new(), NO_FILES);
    }
    // `--option=VALUE`
    if let Some((option, value)) = last.split_once('=')
        && let Some(option) = option_with_value(command, option)
    {
        let (values, directive) = complete_value(option, value, before);
        let name = option.get_long().unwrap_or_default();
        let values = values
            .into_iter()
            .map(|(value, description)| (format!("--{name}={value}"), description));
        return (values.collect(), directive);
    }
    // `--option VALUE`
    let previous = before.last().filter(|word| !word.contains('='));
    if let Some(option) = previous.and_then(|word| option_with_value(command, word)) {
        return complete_value(option, last, before);
    }
    if last.starts_with('-') {
        let options = command.get_arguments();
        let options = options.filter_map(|option| {
            Some((
                format!("--{}", option.get_long()?),
                describe(option.get_help()),
            ))
        });
        return (with_prefix(options, last), NO_FILES);
    }
    let takes = |value: &str| {
        let names = command
            .get_positionals()
            .next()
            .and_then(Arg::get_value_names);
        names.is_some_and(|names| names.iter().any(|name| name == value))
    };
    match name.as_str() {
        "diff" => (with_prefix(revisions(before), last), NO_FILES),
        _ if takes("ENV") || takes("ENVIRONMENT") => {
            (with_prefix(environments(before), last), NO_FILES)
        }
        _ if takes("CLUSTER") => {
            let clusters = clusters(before)
                .into_iter()
                .filter(|(name, _)| !before.contains(name));
            (with_prefix(clusters, last), NO_FILES)
        }
        _ => (Vec::new(), NO_FILES),
    }
}

fn describe(text: Option<&clap::builder::StyledStr>) -> String {
    text.map_or_default(ToString::to_string)
}

fn with_prefix(candidates: impl IntoIterator<Item = (String, String)>, prefix: &str) -> Candidates {
    candidates
        .into_iter()
        .filter(|(candidate, _)| candidate.starts_with(prefix))
        .collect()
}

/// Returns the option that a word names, if it takes a value.
fn option_with_value<'c>(command: &'c Command, word: &str) -> Option<&'c Arg> {
    let option = command.get_arguments().find(|option| {
        let is_long = option
            .get_long()
            .is_some_and(|long| word.strip_prefix("--") == Some(long));
        is_long
            || option
                .get_short()
                .is_some_and(|short| word == format!("-{short}"))
    })?;
    option.get_action().takes_values().then_some(option)
}

fn complete_value(option: &Arg, prefix: &str, before: &[String]) -> (Candidates, u8) {
    let possible_values = option.get_possible_values();
    if !possible_values.is_empty() {
        let values = possible_values
            .iter()
            .map(|value| (value.get_name().to_owned(), describe(value.get_help())));
        return (with_prefix(values, prefix), NO_FILES);
    }
    match option.get_long().unwrap_or_default() {
        "cluster" => (with_prefix(clusters(before), prefix), NO_FILES),
        "repo" | "clusters" => (Vec::new(), FOLDERS),
        "env" => (with_prefix(environments(before), prefix), NO_FILES),
        "set" | "strip" | "kube-version" | "api-versions" | "region" | "region-name" | "to" => {
            (Vec::new(), NO_FILES)
        }
        _ => (Vec::new(), FILES),
    }
}

/// Returns the value of an option in the finished words.
fn option_value<'w>(words: &'w [String], option: &str) -> Option<&'w str> {
    let prefix = format!("{option}=");
    words.iter().enumerate().find_map(|(index, word)| {
        word.strip_prefix(&prefix).or_else(|| {
            (word == option)
                .then(|| words.get(index + 1))
                .flatten()
                .map(String::as_str)
        })
    })
}

fn repository(words: &[String]) -> PathBuf {
    if let Some(repository) = option_value(words, "--repo") {
        return PathBuf::from(repository);
    }
    let folder = Path::new(".").canonicalize().unwrap_or_default();
    enclosing_repository(&folder)
        .unwrap_or(Path::new("."))
        .to_owned()
}

/// Returns no candidates if the clusters cannot be read.
fn clusters(words: &[String]) -> Candidates {
    let Ok(tree) = Tree::from_folder(&repository(words)) else {
        return Vec::new();
    };
    let chosen: Vec<String> = option_value(words, "--clusters")
        .map(str::to_owned)
        .into_iter()
        .collect();
    clusters::find(&tree, &chosen)
        .into_iter()
        .map(|cluster| (cluster.name, cluster.folder))
        .collect()
}

fn environments(words: &[String]) -> Candidates {
    let names = Environment::names(&repository(words)).unwrap_or_default();
    names
        .into_iter()
        .map(|name| (name.clone(), format!("environments/{name}.yaml")))
        .collect()
}

fn revisions(words: &[String]) -> Candidates {
    let arguments = [
        "for-each-ref",
        "--format=%(refname:short)%09%(subject)",
        "refs/heads",
        "refs/tags",
        "refs/remotes",
    ];
    let output = git(&repository(words), &arguments, Stdio::null()).unwrap_or_default();
    let revisions = String::from_utf8_lossy(&output).into_owned();
    let revision = |line: &str| {
        line.split_once('\t')
            .map(|(name, subject)| (name.to_owned(), subject.to_owned()))
    };
    revisions.lines().filter_map(revision).collect()
}
