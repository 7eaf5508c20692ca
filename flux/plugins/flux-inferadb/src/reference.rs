//! Generates `docs/reference/commands.md` from the help of all commands. `make docs` writes it.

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
    page += &table("option of all commands", global);
    for command in commands {
        page += &section(command);
    }
    page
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

fn section(command: &Command) -> String {
    let about = command.get_long_about().or(command.get_about()).unwrap();
    let usage = command.clone().render_usage().to_string();
    let mut section = format!(
        "\n## {}\n\n{about}\n\n```text\n{}\n```\n",
        name(command),
        usage.strip_prefix("Usage: ").unwrap()
    );

    let mut arguments: Vec<_> = command.get_arguments().collect();
    arguments.retain(|it| !it.is_hide_set() && !it.is_global_set() && it.get_id() != "help");
    let (positionals, options): (Vec<_>, Vec<_>) =
        arguments.into_iter().partition(|it| it.is_positional());
    section += &table("argument", positionals);
    let mut headings = vec![None];
    for option in &options {
        if !headings.contains(&option.get_help_heading()) {
            headings.push(option.get_help_heading());
        }
    }
    for heading in headings {
        let group = options.iter().filter(|it| it.get_help_heading() == heading);
        section += &table(heading.unwrap_or("option"), group.copied());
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

/// Returns nothing if there are no arguments.
fn table<'a>(heading: &str, arguments: impl IntoIterator<Item = &'a Arg>) -> String {
    let mut rows = String::new();
    for argument in arguments {
        let short = match argument.get_short() {
            Some(letter) => format!("`-{letter}`, "),
            None => String::new(),
        };
        let meaning = cell(&meaning(argument));
        writeln!(rows, "| {short}`{argument}` | {meaning} |").unwrap();
    }
    if rows.is_empty() {
        return rows;
    }
    format!("\n| {heading} | meaning |\n| --- | --- |\n{rows}")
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
