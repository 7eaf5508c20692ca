//! Finds out which command Terraform runs.
//!
//! For [`Provider::DESTROYS_DESPITE_ERRORS`](crate::Provider::DESTROYS_DESPITE_ERRORS). Terraform's
//! requests do not name the command, so this module reads the command line of the parent process.

use std::env;
use std::fs;
use std::os::unix::process::parent_id;
use std::process::Command;

/// Returns whether the command is `terraform destroy`, or has the option `-destroy`. False if the
/// command line cannot be read.
pub(crate) fn is_destroy() -> bool {
    requests_destroy(&arguments())
}

/// Returns the command and options of Terraform, including those in the environment.
fn arguments() -> Vec<String> {
    let parent = parent_id();
    let command_line: Vec<String> = match fs::read(format!("/proc/{parent}/cmdline")) {
        Ok(line) => line
            .split(|byte| *byte == 0)
            .map(|argument| String::from_utf8_lossy(argument).into_owned())
            .collect(),
        // Without `/proc`, as on macOS.
        Err(_) => match Command::new("ps")
            .args(["-o", "args=", "-p", &parent.to_string()])
            .output()
        {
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
    arguments
        .iter()
        .find(|argument| !argument.starts_with('-'))
        .map(String::as_str)
}

fn requests_destroy(arguments: &[String]) -> bool {
    let is_option = |argument: &String| {
        ["-destroy", "--destroy", "-destroy=true", "--destroy=true"].contains(&argument.as_str())
    };
    command(arguments) == Some("destroy") || arguments.iter().any(is_option)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recognizes_destroys() {
        for (line, destroys) in [
            ("plan -out=tfplan", false),
            ("-chdir=live destroy -auto-approve", true),
            ("plan -destroy", true),
            ("apply --destroy -auto-approve", true),
            ("plan -target=module.destroy", false),
        ] {
            assert_eq!(requests_destroy(&words(line)), destroys, "{line}");
        }
    }
}
