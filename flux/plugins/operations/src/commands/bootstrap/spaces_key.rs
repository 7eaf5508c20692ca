//! Creates the user's Spaces key with their API token. The checks already need it.

use std::io::IsTerminal as _;
use std::time::Duration;

use clouds::Grants;
use clouds::digitalocean::StoredKey;
use inferadb_environment::Home;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::{print_message, print_warning};

use crate::clients::provider::HomeRegion;
use crate::clients::variables;
use crate::deployment::{Deployment, account};
use crate::output::progress::{Poll, Step, wait_until};
use crate::output::prompt;
use crate::secrets::key_file;

/// DigitalOcean does not say how soon Spaces accepts a new key.
const ACTIVATION_TIMEOUT: Duration = Duration::from_mins(2);
const KEYS_PAGE: &str = "https://cloud.digitalocean.com/spaces/access_keys";

/// Returns whether it has created a key. Only a person gets one, because each job in CI would leave
/// another.
pub(super) async fn offer(deployment: &Deployment) -> Result<bool> {
    let team = deployment.settings().digitalocean_team.as_deref();
    let Some((team, file)) = team.and_then(|team| Some((team, StoredKey::file(team)?))) else {
        return Ok(false);
    };
    if !variables::has_only_token() || !std::io::stdin().is_terminal() {
        return Ok(false);
    }
    let actual = account::team_of_token().await?;
    account::check_id(Home::DigitalOcean, &actual, team, deployment.name())?;
    let provider = deployment.provider.without_spaces();
    let api = HomeRegion::new(&provider, Home::DigitalOcean, "nyc3");
    let existing = api.keys().await?;
    if let Some(stored) = &deployment.spaces_key {
        if existing.iter().any(|key| key.id == stored.id) {
            return Ok(false);
        }
        print_warning(&format!("the key in `{}` was revoked", file.display()));
    }
    let user = std::env::var("USER").unwrap_or_default();
    let user = user.replace(|it: char| !it.is_ascii_alphanumeric(), "");
    let name = format!("flux-inferadb-{user}");
    let name = name.trim_end_matches('-');
    for key in existing.iter().filter(|key| key.name == name) {
        print_warning(&format!(
            "your team has the key `{name}` with the ID {}. Revoke that key, unless another of \
             your machines uses the key: {KEYS_PAGE}",
            key.id
        ));
    }
    print_message(&format!(
        "You need a Spaces key with full access, which is free. The key would be named `{name}`, \
         and stored in `{}`.",
        file.display()
    ));
    if !prompt::ask_yes_or_no("Create it?").await? {
        return Ok(false);
    }
    if deployment.spaces_key.is_some() {
        let removed = tokio::fs::remove_file(&file).await;
        removed.map_err(|error| Error::file("delete", &file, error))?;
    }
    let grants = Grants::from([(String::new(), "fullaccess".to_owned())]);
    let new = api.create_key(name, &grants).await?;
    let key = StoredKey {
        id: new.id,
        secret: new.secret.expose().to_owned().into(),
    };
    if let Err(error) = key_file::create(&file, &key.text().to_string().into()).await {
        api.delete_key(&key.id).await?;
        return Err(error);
    }
    let step = Step::start("Waiting until Spaces accepts the key");
    let spaces = HomeRegion::new(&deployment.provider, Home::DigitalOcean, "nyc3");
    let check = async || {
        let pending = |error: Error| Poll::Pending(error.problem().to_owned());
        Ok(spaces
            .buckets()
            .await
            .map_or_else(pending, |_| Poll::Done(())))
    };
    let accepted = wait_until(&step, ACTIVATION_TIMEOUT, check).await;
    accepted.map_err(|error| error.next("The key is stored. Run the command again later."))?;
    step.finish(format!("Created the Spaces key {name}"));
    Ok(true)
}
