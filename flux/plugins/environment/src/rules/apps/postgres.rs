//! Databases that would not start, or could not archive their WAL.

use inferadb_fleet::kubernetes::object::Object;
use inferadb_fleet::kubernetes::postgres::Archive;
use serde_json::Value as Json;

use super::{App, Obstacle, items};
use crate::names::{POSTGRES, POSTGRES_CLUSTERS};

type Problem = (&'static str, String);

pub(super) fn obstacles<'c>(app: &App<'c, '_>) -> Vec<Obstacle<'c>> {
    let databases: Vec<_> = app
        .objects()
        .filter(|subject| subject.object.is("postgresql.cnpg.io", "Cluster"))
        .collect();
    let mut obstacles = Vec::new();
    for subject in &databases {
        let all = databases.iter().map(|other| other.object);
        let is_confined = app.is_tenant() && subject.object.namespace() == app.name;
        let access = is_confined.then(|| missing_access(app, subject.object));
        let problems = [access.flatten(), used_archive(subject.object, all)];
        let problems = problems.into_iter().flatten();
        obstacles.extend(problems.map(|(path, message)| (*subject, path.to_owned(), message)));
    }
    obstacles
}

fn missing_access(app: &App<'_, '_>, database: &Object) -> Option<Problem> {
    let has = |kind, name: &str| {
        let mut objects = app.in_namespace(kind);
        objects.any(|subject| subject.object.name() == name)
    };
    if !has("CiliumNetworkPolicy", POSTGRES) {
        let message = format!(
            "no network policy lets the operator manage this database. Set `apps.{}.postgres`.",
            app.name
        );
        return Some(("kind", message));
    }
    let spec = &database.0["spec"];
    let sources = items(&spec["externalClusters"]).map(|source| &source["plugin"]);
    let mut plugins = items(&spec["plugins"]).chain(sources);
    if !plugins.any(|plugin: &Json| plugin["parameters"]["barmanObjectName"] == "backups") {
        return None;
    }
    let account = spec["serviceAccountName"].as_str();
    let (path, message) = if !has("ObjectStore", "backups") {
        let message = "this environment has no bucket for backups. Remove `spec.plugins`, and the \
                       ScheduledBackup.";
        ("spec.plugins", message.to_owned())
    } else if !may_use_bucket(database.name()) {
        let message = format!(
            "only the Cluster `{POSTGRES}`, and those such as `{POSTGRES}-v2`, can use the app's \
             bucket. Give it such a name."
        );
        ("metadata.name", message)
    } else if account.unwrap_or(database.name()) != POSTGRES {
        let message = format!(
            "only one account can use the app's bucket. Set `spec.serviceAccountName` to \
             `{POSTGRES}`."
        );
        ("spec", message)
    } else {
        return None;
    };
    Some((path, message))
}

fn may_use_bucket(name: &str) -> bool {
    let pattern = regex::Regex::new(&format!("^{POSTGRES_CLUSTERS}$"));
    pattern.is_ok_and(|pattern| pattern.is_match(name))
}

/// Barman refuses to archive into a folder with the WAL of another database. A restored database
/// then never starts, and a new one has no backups.
fn used_archive<'o>(
    database: &'o Object,
    mut all: impl Iterator<Item = &'o Object>,
) -> Option<Problem> {
    let own = Archive::written_by(database)?;
    let user = if Archive::restored_by(database) == Some(own) {
        "the backups that this database is restored from".to_owned()
    } else {
        let other =
            all.find(|other| *other != database && Archive::written_by(other) == Some(own))?;
        format!("the backups of the Cluster `{}`", other.name())
    };
    let message = format!(
        "the folder `{}` also has {user}. Each database needs an empty one, so set a new \
         `serverName` in `spec.plugins`.",
        own.folder
    );
    Some(("spec.plugins", message))
}
