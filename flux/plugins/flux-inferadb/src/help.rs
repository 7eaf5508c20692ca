//! Lists the commands in groups. clap only has one list.

use std::fmt::Write as _;

use clap::Command;

/// Each heading, and the first of its commands. The others follow in the order of their declaration.
const GROUPS: [(&str, &str); 4] = [
    ("Environments", "init"),
    ("Running clusters", "status"),
    ("Failovers and FoundationDB", "failover"),
    ("Any Flux repository", "build"),
];

pub(crate) fn with_groups(program: Command) -> Command {
    let style = *program.get_styles().get_header();
    let commands = || {
        program
            .get_subcommands()
            .filter(|command| !command.is_hide_set())
    };
    let width = commands().map(|command| command.get_name().len()).max();
    let width = width.unwrap_or_default();
    let mut list = String::new();
    for command in commands() {
        let name = command.get_name();
        if let Some((heading, _)) = GROUPS.iter().find(|(_, first)| *first == name) {
            let _ = writeln!(list, "\n{style}{heading}:{style:#}");
        }
        let purpose = command.get_about().map_or_default(ToString::to_string);
        let _ = writeln!(list, "  {name:width$}  {purpose}");
    }
    program.help_template(format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n{list}\n{style}Options:{style:#}\n{{options}}"
    ))
}
