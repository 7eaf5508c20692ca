//! Rule `generated`: what `flux inferadb init` generates from the file of an environment is up to
//! date.

use inferadb_fleet::builder::Applier;
use inferadb_fleet::checks::{Checker, Violation};
use inferadb_fleet::repository::location::Location;

use crate::{Environment, EnvironmentError};

pub(super) fn find_stale<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let tree = checker.tree();
    let mut violations = Vec::new();
    for name in Environment::names(tree) {
        let file = format!("environments/{name}.yaml");
        let problems = match Environment::from_tree(tree, name) {
            Ok(environment) => problems(&environment),
            Err(error) if tree.has_file(&file) => Err(error.into()),
            Err(_) => continue,
        };
        let problems =
            problems.unwrap_or_else(|error| vec![(Location { file, line: 1 }, error.to_string())]);
        for cluster in checker.clusters() {
            let is_member = cluster.appliers().flat_map(Applier::objects).any(|object| {
                object.name() == "cluster-settings" && object.0["data"]["ENVIRONMENT"] == name
            });
            let Some(root) = cluster.appliers().next().filter(|_| is_member) else {
                continue;
            };
            let violation =
                |(location, message)| Violation::of_applier(cluster, root, location, message);
            violations.extend(problems.iter().cloned().map(violation));
        }
    }
    violations
}

fn problems(environment: &Environment) -> Result<Vec<(Location, String)>, EnvironmentError> {
    let name = environment.name();
    let source = environment.file();
    if environment.partial_values()?.is_none() {
        let message = format!(
            "this file was generated from `{source}`, which does not exist. Restore it, or \
             delete this file."
        );
        return Ok(environment
            .generated_variables()
            .map(|file| (Location { file, line: 1 }, message))
            .into_iter()
            .collect());
    }
    let message = format!(
        "this file does not match `{source}`. Make your change there, and run `flux inferadb \
         init {name}`."
    );
    let files = environment
        .generated_files(&environment.values()?)?
        .into_iter();
    Ok(files
        .filter_map(|file| {
            Some((
                Location {
                    line: file.stale_line?,
                    file: file.path,
                },
                message.clone(),
            ))
        })
        .collect())
}
