//! Rule `generated`: each environment's file is valid, and what is generated from it is up to date.

use std::collections::BTreeSet;

use inferadb_fleet::builder::Applier;
use inferadb_fleet::checks::{Checker, Violation};
use inferadb_fleet::repository::location::Location;
use inferadb_fleet::repository::tree::Tree;
use inferadb_terminal::output::print_warning;

use crate::environment::{Environment, file_of};
use crate::error::{EnvironmentError, Result};
use crate::generated_file::with_header;
use crate::settings::Release;

pub(super) fn find_stale<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let tree = checker.tree();
    let generated: BTreeSet<String> = with_header(tree).map(|(_, name)| name).collect();
    // Other Flux repositories can have a folder `environments` too.
    let described = Environment::names_in(tree)
        .into_iter()
        .filter(|name| matches!(Release::in_tree(tree, name), Ok(Some(_))));
    let names: BTreeSet<&str> = generated
        .iter()
        .map(String::as_str)
        .chain(described)
        .collect();
    let mut violations = Vec::new();
    for name in names {
        // An environment that was never generated has no cluster of its own to report it.
        let members: Vec<_> = checker
            .clusters()
            .iter()
            .filter_map(|cluster| {
                let settings = cluster
                    .appliers()
                    .flat_map(Applier::objects)
                    .find(|object| {
                        object.name() == "cluster-settings"
                            && (object.0["data"]["ENVIRONMENT"] == name
                                || !generated.contains(name))
                    })?;
                Some((cluster, cluster.appliers().next()?, settings))
            })
            .collect();
        if members.is_empty() {
            continue;
        }
        let problems = match other_release(tree, name) {
            Ok(Some(release)) => {
                let reason =
                    format!("only the plugin of release {release} can check the files of {name}");
                print_warning(&reason);
                for (cluster, _, settings) in members {
                    checker.not_checked("generated", cluster, settings, &reason);
                }
                continue;
            }
            Ok(None) => problems(tree, name),
            Err(error) => Err(error),
        };
        for (location, message) in problems.unwrap_or_else(|error| vec![locate(name, error)]) {
            for (cluster, root, _) in &members {
                violations.push(Violation::of_applier(
                    cluster,
                    root,
                    location.clone(),
                    message.clone(),
                ));
            }
        }
    }
    violations
}

/// Returns an environment's release if another plugin generates its files.
fn other_release(tree: &Tree, name: &str) -> Result<Option<Release>> {
    let own = Release::own()?;
    let is_other = |release: &Release| {
        *release != Release::Local && own.is_some_and(|own| own.to_string() != release.to_string())
    };
    Ok(Release::in_tree(tree, name)?.filter(is_other))
}

fn locate(name: &str, error: EnvironmentError) -> (Location, String) {
    match error {
        EnvironmentError::Invalid {
            file,
            line,
            message,
        } => (Location { file, line }, message),
        error => (
            Location {
                file: file_of(name),
                line: 1,
            },
            error.to_string(),
        ),
    }
}

fn problems(tree: &Tree, name: &str) -> Result<Vec<(Location, String)>> {
    let source = file_of(name);
    let at = |file: &str, line, message| {
        (
            Location {
                file: file.to_owned(),
                line,
            },
            message,
        )
    };
    if !tree.has_file(&source) {
        let message = format!(
            "this file was generated from `{source}`, which does not exist. Restore it, or \
             delete this file."
        );
        let orphans = with_header(tree).filter(|(_, owner)| owner == name);
        return Ok(orphans
            .map(|(file, _)| at(file, 1, message.clone()))
            .collect());
    }
    let environment = Environment::from_tree(tree, name)?;
    environment.check_changes()?;
    for warning in environment.pending_warnings() {
        print_warning(&warning);
    }
    let files = environment.generated_files()?;
    let init = format!("`flux inferadb init {name}`");
    let mut problems = Vec::new();
    for file in &files {
        let path = &file.path;
        if !tree.has_file(path) {
            problems.push(at(&source, 1, format!("`{path}` is missing. Run {init}.")));
        } else if let Some(line) = file.stale_line {
            let message = format!(
                "this file does not match `{source}`. Make your change there, and run {init}."
            );
            problems.push(at(path, line, message));
        }
    }
    for path in environment.obsolete_besides(&files) {
        problems.push(at(
            &path,
            1,
            format!("`{source}` no longer needs this file. Run {init}."),
        ));
    }
    Ok(problems)
}
