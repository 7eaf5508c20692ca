//! Rotates the keys that neither the user nor the catalog provides: those for buckets, which the
//! home issues, and the age keys of apps.

use inferadb_environment::SecretFiles;
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_note;

use super::rotate::{Rollout, RotateArgs, Rotated};
use crate::deployment::{Deployment, KeyIssuer};
use crate::output::progress::Step;
use crate::secrets::rotation::Site;
use crate::secrets::secret_store::SecretStore;

pub(super) fn is_issued(key: &str) -> bool {
    key.starts_with("bucket-") || app_of_age_key(key).is_some()
}

fn app_of_age_key(key: &str) -> Option<&str> {
    key.strip_prefix(&SecretFiles::key_of(""))
}

pub(super) async fn rotate(args: &RotateArgs) -> Result<Status> {
    let (name, key) = (args.environment.as_str(), args.key.as_str());
    if args.values.is_some() {
        return Err(Error::new(format!("`{key}` is generated")).next("Leave out `--values`."));
    }
    let deployment = Deployment::open_for_recovery(args.repository.root()?, name).await?;
    let clusters = deployment.standbys_first(None)?;
    let store = deployment.secret_store()?;
    let step = Step::start(format!("Reading {name}"));
    deployment.check_credentials(&clusters).await?;
    let (stored, version) = store.get_for_update(key).await?.ok_or_else(|| {
        Error::new(format!("the store of {name} has no key `{key}`"))
            .next(format!("Run `flux inferadb secrets list {name}`."))
    })?;
    let sites = Site::read_all(&clusters).await;
    let sites: Vec<Site<'_>> = sites.into_iter().collect::<Result<_>>()?;
    let issuer = KeyIssuer::find(&deployment, key).await?;
    drop(step);

    let properties: Vec<String> = stored.into_keys().collect();
    let rollout = Rollout {
        args,
        store: &store,
        properties: &properties,
    };
    let app = app_of_age_key(key).filter(|app| deployment.settings().apps.contains_key(*app));
    match (issuer, app, &store) {
        (Some(issuer), ..) => {
            rollout.approve(&sites, None).await?;
            let earlier = issuer.issued().await?;
            let value = issuer.replace(&store, &version).await?;
            let next = format!(
                "The old key still works. Run `flux inferadb status {name}` to see why, and then \
                 this command again."
            );
            let delivered = Box::pin(rollout.run(&sites, &[], &value)).await;
            delivered.map_err(|error| error.next(next))?;
            for id in earlier {
                issuer.revoke(&id).await?;
                Step::done(&format!("Revoked the key {id}"));
            }
        }
        (None, Some(app), SecretStore::Git(files)) => {
            rollout.approve(&sites, None).await?;
            files.replace_age_key(key).await?;
            print_note(&format!(
                "the old key still decrypts today's secrets of {app} from Git's history. Replace \
                 each with `flux inferadb secrets set {name} {app} VARIABLE`."
            ));
        }
        _ => {
            return Err(
                Error::new(format!("the file of {name} no longer needs `{key}`")).next(format!(
                    "Run `flux inferadb apply {name}`. If the key stays, delete it from the store."
                )),
            );
        }
    }
    args.output.print(&Rotated::new(args, properties, &sites))?;
    Ok(Status::Success)
}
