//! Generates `docs/reference/commands.md` from the help of all commands. `make docs` writes it.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use clap::builder::PossibleValue;
use clap::{Arg, Command, CommandFactory as _};

use crate::Cli;

const PAGE: &str = "docs/reference/commands.md";

const INTRODUCTION: &str = "\
<!-- Generated from the help of each command by `make docs`. Do not edit. -->

# Commands and options

This page has the text of `flux inferadb COMMAND --help`. Other pages explain how the commands work:
those for [environments](environment-commands.md), [running clusters](cluster-commands.md) and
[the database](database-commands.md), and the [offline commands](offline-commands.md).
";

fn page(mut program: Command) -> String {
    program.build();
    let mut page = format!("{INTRODUCTION}\n| command | purpose |\n| --- | --- |\n");
    let commands = commands(&program);
    for command in &commands {
        let name = name(command);
        let anchor = name.replace(' ', "-");
        let purpose = cell(&command.get_about().unwrap().to_string());
        writeln!(page, "| [`{name}`](#{anchor}) | {purpose} |").unwrap();
    }
    let global = program.get_arguments().filter(|it| it.is_global_set());
    page += &table("option of all commands", global.map(row));
    let shared = shared_options(&commands);
    for command in commands {
        page += &section(command, &shared);
    }
    page += "\n## Shared options\n";
    page + &table("option", shared.into_values())
}

/// Returns the rows of the options that several commands have, by name. If commands give one name
/// different meanings, only the most common meaning is shared.
fn shared_options<'a>(commands: &[&'a Command]) -> BTreeMap<&'a str, String> {
    let mut counts = BTreeMap::<_, usize>::new();
    for option in commands.iter().flat_map(|command| arguments(command)) {
        if let Some(name) = option.get_long() {
            *counts.entry((name, row(option))).or_default() += 1;
        }
    }
    let mut repeated = Vec::from_iter(counts.into_iter().filter(|(_, count)| *count > 1));
    repeated.sort_by_key(|(_, count)| *count);
    repeated.into_iter().map(|(option, _)| option).collect()
}

fn arguments(command: &Command) -> impl Iterator<Item = &Arg> {
    let all = command.get_arguments();
    all.filter(|it| !it.is_hide_set() && !it.is_global_set() && it.get_id() != "help")
}

/// Returns the commands that a user can run, such as `secrets list` but not `secrets`.
fn commands(parent: &Command) -> Vec<&Command> {
    let mut all = Vec::new();
    for command in parent.get_subcommands() {
        if command.is_hide_set() || command.get_name() == "help" {
            continue;
        }
        // The help of a parent such as `chaos` can explain all its subcommands.
        if !command.has_subcommands() || command.get_long_about().is_some() {
            all.push(command);
        }
        all.extend(commands(command));
    }
    all
}

fn name(command: &Command) -> &str {
    let words = command.get_bin_name().unwrap();
    words.strip_prefix("flux inferadb ").unwrap()
}

fn section(command: &Command, shared: &BTreeMap<&str, String>) -> String {
    let about = command.get_long_about().or(command.get_about()).unwrap();
    let usage = command.clone().render_usage().to_string();
    let mut section = format!(
        "\n## {}\n\n{about}\n\n```text\n{}\n```\n",
        name(command),
        usage.strip_prefix("Usage: ").unwrap()
    );

    let (shared, mut own): (Vec<_>, Vec<_>) = arguments(command)
        .partition(|it| it.get_long().and_then(|name| shared.get(name)) == Some(&row(it)));
    own.sort_by_key(|it| !it.is_positional());
    section += &table("argument", own.into_iter().map(row));
    if !shared.is_empty() {
        let names: Vec<_> = shared.into_iter().filter_map(Arg::get_long).collect();
        let names = names.join("`, `--");
        writeln!(section, "\n[Shared options](#shared-options): `--{names}`.").unwrap();
    }

    if let Some(help) = command.get_after_long_help() {
        let help = help.to_string();
        let examples = help.strip_prefix("Examples:\n").unwrap();
        section += "\n```sh\n";
        for line in examples.lines() {
            writeln!(section, "{}", line.trim_prefix("  ")).unwrap();
        }
        section += "```\n";
    }
    section
}

/// Returns nothing if there are no rows.
fn table(heading: &str, rows: impl Iterator<Item = String>) -> String {
    let rows: String = rows.collect();
    if rows.is_empty() {
        return rows;
    }
    format!("\n| {heading} | meaning |\n| --- | --- |\n{rows}")
}

fn row(argument: &Arg) -> String {
    let short = argument.get_short();
    let short = short.map_or_default(|letter| format!("`-{letter}`, "));
    format!("| {short}`{argument}` | {} |\n", cell(&meaning(argument)))
}

fn meaning(argument: &Arg) -> String {
    let help = argument.get_long_help().or(argument.get_help());
    let help = help.unwrap().to_string();
    // A default that clap does not know is written at the end of the help.
    let (text, written_default) = match help.split_once(" [default: ") {
        Some((text, default)) => (text, Some(default.strip_suffix(']').unwrap())),
        None => (help.as_str(), None),
    };
    let mut meaning = format!("{}.", text.trim_end_matches('.'));

    let values = argument.get_possible_values();
    let is_explained = values.iter().any(|value| value.get_help().is_some());
    if !values.is_empty() && !is_explained {
        let names: Vec<_> = values.iter().map(PossibleValue::get_name).collect();
        write!(meaning, " Values: `{}`.", names.join("`, `")).unwrap();
    }
    if let Some(default) = written_default {
        write!(meaning, " Default: {default}.").unwrap();
    } else if argument.get_action().takes_values() && !argument.is_hide_default_value_set() {
        for default in argument.get_default_values() {
            write!(meaning, " Default: `{}`.", default.display()).unwrap();
        }
    }
    if is_explained {
        for value in values {
            let help = value.get_help().unwrap();
            write!(meaning, "\n`{}`: {help}.", value.get_name()).unwrap();
        }
    }
    meaning
}

fn cell(text: &str) -> String {
    text.replace('|', r"\|").replace('\n', "<br>")
}

#[test]
fn the_command_reference_is_up_to_date() {
    test_support::generated::assert_up_to_date(PAGE, &page(Cli::command()));
}
