//! Finds out which command Terraform runs.
//!
//! Before `terraform destroy` plans the destroy, it validates and plans every resource as usual. `-replace` likewise plans an
//! update first. Terraform discards these plans, but an error in one of them still fails the command. The crate therefore turns
//! such errors into warnings. Terraform's requests do not name the command, so this module reads the command line of the parent
//! process.

use std::env;
use std::fs;
use std::os::unix::process::parent_id;
use std::process::Command;

/// Returns whether the command is `terraform destroy`, or has the option `-destroy`. False if the command line cannot be read.
pub(crate) fn is_destroy() -> bool {
    requests_destroy(&arguments())
}

/// Returns whether the command has the option `-replace` for a resource of this type. False if the command line cannot be read.
pub(crate) fn is_replacement_of(type_name: &str) -> bool {
    requests_replacement(&arguments(), type_name)
}

/// Returns the command and options of Terraform, including those in the environment.
fn arguments() -> Vec<String> {
    let parent = parent_id();
    let command_line: Vec<String> = match fs::read(format!("/proc/{parent}/cmdline")) {
        Ok(line) => line.split(|byte| *byte == 0).map(|argument| String::from_utf8_lossy(argument).into_owned()).collect(),
        // Without `/proc`, as on macOS.
        Err(_) => match Command::new("ps").args(["-o", "args=", "-p", &parent.to_string()]).output() {
            Ok(output) => words(&String::from_utf8_lossy(&output.stdout)),
            Err(_) => Vec::new(),
        },
    };
    // The first word is the name of the program.
    let mut arguments: Vec<String> = command_line.into_iter().skip(1).collect();
    let command = command(&arguments).unwrap_or_default();
    for name in ["TF_CLI_ARGS".to_owned(), format!("TF_CLI_ARGS_{command}")] {
        arguments.extend(words(&env::var(name).unwrap_or_default()));
    }
    arguments
}

fn words(text: &str) -> Vec<String> {
    text.split_whitespace().map(str::to_owned).collect()
}

/// Returns the command, such as `plan`. Options such as `-chdir=DIR` can come before it.
fn command(arguments: &[String]) -> Option<&str> {
    arguments.iter().find(|argument| !argument.starts_with('-')).map(String::as_str)
}

fn requests_destroy(arguments: &[String]) -> bool {
    let is_option = |argument: &String| ["-destroy", "--destroy", "-destroy=true", "--destroy=true"].contains(&argument.as_str());
    command(arguments) == Some("destroy") || arguments.iter().any(is_option)
}

fn requests_replacement(arguments: &[String], type_name: &str) -> bool {
    arguments.iter().enumerate().any(|(index, argument)| {
        let address = match argument.split_once('=') {
            Some(("-replace" | "--replace", address)) => Some(address),
            None if argument == "-replace" || argument == "--replace" => arguments.get(index + 1).map(String::as_str),
            _ => None,
        };
        address.is_some_and(|address| has_type(address, type_name))
    })
}

/// Returns whether an address such as `module.m["x"].TYPE.NAME[0]` has this type.
fn has_type(address: &str, type_name: &str) -> bool {
    // Arguments from the environment still have their quotes.
    let address = address.trim_matches(['\'', '"']);
    let without_keys: String = address.split(['[', ']']).step_by(2).collect();
    without_keys.rsplit('.').nth(1) == Some(type_name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recognizes_destroys_and_replacements() {
        for (line, destroys, replaces) in [
            ("plan -out=tfplan", false, false),
            ("-chdir=live destroy -auto-approve", true, false),
            ("plan -destroy", true, false),
            ("apply --destroy -auto-approve", true, false),
            ("plan -target=module.destroy", false, false),
            ("plan -replace=notes_note.a", false, true),
            ("apply -replace module.m[\"x\"].notes_note.a[0]", false, true),
            ("plan -replace='notes_note.a[\"b.c\"]'", false, true),
            ("plan -replace=my_notes_note.a", false, false),
            ("plan -replace=module.notes_note.notes_other.a", false, false),
            ("plan -target=notes_note.a -replace=notes_other.a", false, false),
            ("plan -replace=notes_other.a -target=notes_note.a", false, false),
        ] {
            let arguments = words(line);
            assert_eq!(
                (requests_destroy(&arguments), requests_replacement(&arguments, "notes_note")),
                (destroys, replaces),
                "{line}"
            );
        }
    }
}
