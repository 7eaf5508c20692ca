//! Runs a command with the plugin of its environment's release. That happens before the arguments
//! are parsed, because each release has options and spellings of its own. `command_line` finds the
//! words that can name the environment, and this module decides.

mod command_line;

use std::collections::BTreeSet;
use std::path::Path;

use clap::Subcommand as _;
use clap::builder::StyledStr;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use inferadb_environment::{Environment, Release};
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output;

use crate::cli::Command;
use crate::clients::inventory::RepositoryArgs;
use crate::clients::releases;
pub use command_line::CommandLine;

/// The commands for an outage. Their plugin should fit the agent that runs, so they follow the
/// deployed release, whatever the environment's file says. A missing release must not stop them.
const FOR_RECOVERY: [&str; 5] = ["backup", "failover", "replicate", "restore", "status"];

impl CommandLine<'_> {
    /// Replaces this process with the plugin of the release that the environment pins, unless this
    /// is that plugin, or the command is not for one environment.
    pub fn hand_over(&self) -> Result<()> {
        let Some(name) = self.name.as_deref() else {
            return Ok(());
        };
        let is_offline = self.command().is_some() && !Command::has_subcommand(name);
        // `upgrade` hands over by itself, to the release that it has just pinned.
        if is_offline || name == "upgrade" || name == "help" {
            return Ok(());
        }
        // The command itself reports a repository that cannot be read.
        let Ok(root) = RepositoryArgs::of(self.repository.clone()).root() else {
            return Ok(());
        };
        let is_recovery = FOR_RECOVERY.contains(&name);
        let environments = match name {
            // A word that names no environment yet can be the name of a new one.
            "init" => self.candidates().iter().cloned().collect(),
            _ => self.environments(&root),
        };
        let mut releases = (environments.iter()).map(|name| release_of(&root, name, is_recovery));
        let release = releases.next().flatten();
        if releases.any(|other| other != release) {
            let names = Vec::from_iter(environments).join("` or `");
            return Err(Error::new(format!("the environment can be `{names}`"))
                .next("Put the environment before the options."));
        }
        match releases::hand_over(release) {
            Err(error) if is_recovery || self.asks_for_help => {
                output::print_warning(&format!("{}, so this plugin continues.", error.problem()));
                Ok(())
            }
            result => result,
        }
    }

    /// Returns the environments that the line can mean. One that names none means the only one.
    fn environments(&self, root: &Path) -> BTreeSet<String> {
        let names = Environment::names(root).unwrap_or_default();
        if self.candidates().is_empty() {
            let is_implied = names.len() == 1 && self.command().is_some() && !self.asks_for_help;
            return names.into_iter().filter(|_| is_implied).collect();
        }
        let environment_of = |word: &String| {
            let is_environment = names.contains(word) || release_of(root, word, true).is_some();
            let named = is_environment.then(|| word.clone());
            named.or_else(|| Environment::of_cluster(root, word))
        };
        let candidates = self.candidates().iter();
        candidates.filter_map(environment_of).collect()
    }

    /// Corrects the parser's advice for an option that has the name of an argument. For
    /// `replicate production --region sfo1`, the parser would suggest `--repo`.
    #[must_use]
    pub fn explain(&self, mut error: clap::Error) -> clap::Error {
        let (ErrorKind::UnknownArgument, Some(ContextValue::String(option)), Some(command)) = (
            error.kind(),
            error.get(ContextKind::InvalidArg),
            self.command(),
        ) else {
            return error;
        };
        let name = option.trim_start_matches('-').to_uppercase();
        let names: Vec<String> = (command.get_positionals())
            .filter_map(|argument| Some(argument.get_value_names()?.first()?.to_string()))
            .collect();
        if names.contains(&name) {
            let advice = format!(
                "{name} is an argument. Leave out '{option}', and pass the arguments in this \
                 order: {}",
                names.join(" ")
            );
            let advice = ContextValue::StyledStrs(vec![StyledStr::from(advice)]);
            error.insert(ContextKind::Suggested, advice);
            error.remove(ContextKind::SuggestedArg);
            error.remove(ContextKind::Usage);
        }
        error
    }
}

/// Each source stands in for the other: the file can be invalid, and an environment on Docker has
/// no deployed values. If neither names a release, the command itself reports what is wrong.
fn release_of(root: &Path, environment: &str, prefers_deployed: bool) -> Option<Release> {
    let in_file = || Release::of_environment(root, environment).ok().flatten();
    let deployed = || Release::deployed_in(root, environment).ok().flatten();
    if prefers_deployed {
        deployed().or_else(in_file)
    } else {
        in_file().or_else(deployed)
    }
}
