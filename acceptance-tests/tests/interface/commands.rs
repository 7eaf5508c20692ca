//! The plugin's commands, arguments and options, as `--help` prints them.

use std::sync::LazyLock;

use regex::Regex;

use crate::lines::{Lines, NULL};
use crate::release::Release;

/// The first line of an option, such as `  -o, --output <OUTPUT>`, or of an argument.
static ITEM: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(?m)^(?:  (-\w), |      )(--[\w-]+)|^  ([<\[])(\w+)").unwrap());
/// A default of several words only describes the value, and can be reworded.
static DEFAULT: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\[default:\s+([^\s\]]+)\]").unwrap());
static VALUES: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\[possible values:([^\]]+)\]|(?m)^ {10}- ([\w-]+)").unwrap());

pub(crate) fn add(release: &Release, lines: &mut Lines) {
    add_command(release, "", lines);
}

fn add_command(release: &Release, words: &str, lines: &mut Lines) {
    let help = release.output(&format!("flux-inferadb {words} --help"));
    let (_, help) = help.split_once("\nUsage: ").unwrap();
    let help = help.split("\nExamples:").next().unwrap();
    // The program's own help has several groups of commands, each below a heading.
    let heading = if words.is_empty() {
        "\n\n"
    } else {
        "\nCommands:\n"
    };
    let Some((_, list)) = help.split_once(heading) else {
        return add_items(&format!("command {words}"), help, lines);
    };
    let rows = list.lines().take_while(|row| *row != "Options:");
    for row in rows.filter_map(|row| row.strip_prefix("  ")) {
        let name = row.split(' ').next().unwrap();
        // A row without a name continues a description.
        if !["", "help"].contains(&name) {
            add_command(release, &format!("{words} {name}"), lines);
        }
    }
}

fn add_items(command: &str, help: &str, lines: &mut Lines) {
    lines.add(command, None);
    let (usage, items) = help.split_once("\n\n").unwrap();
    let descriptions = ITEM.split(items).skip(1);
    for (index, (item, description)) in ITEM.captures_iter(items).zip(descriptions).enumerate() {
        let (name, is_required) = match item.get(2).map(|option| option.as_str()) {
            Some("--help") => continue,
            Some(option) => {
                let is_required = usage.split_whitespace().any(|word| word == option);
                (format!("{command} {option}"), is_required)
            }
            // The name of an argument is no input, but says what the argument means.
            None => {
                let meaning = item[4].replace("ENVIRONMENT", "ENV");
                let name = format!("{command} argument {} {meaning}", index + 1);
                (name, &item[3] == "<")
            }
        };
        let default = DEFAULT.captures(description);
        let default = default.as_ref().map_or(NULL, |found| &found[1]);
        lines.add(&name, (!is_required).then_some(default));
        if let Some(short) = item.get(1) {
            lines.add(&format!("{name} as {}", short.as_str()), None);
        }
        for found in VALUES.captures_iter(description) {
            let (_, [values]) = found.extract();
            for value in values.split(',') {
                lines.add(&format!("{name} takes {value}"), None);
            }
        }
    }
}
