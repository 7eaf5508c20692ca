//! The only reader of an existing cluster's secrets.
//!
//! The state or the secret store has a copy, and so has the user data of each control-plane node.
//! The first copy counts with which a machine was created. Whoever can write to the store or to a
//! bucket must not decide what the cluster and its cloud trust.

use clouds::{AnchorResource, Cloud, Machine, MachineRole};
use talos::config::MachineConfig;
use talos::secrets::{CaCertificates, SecretsBundle};
use talos::version::TalosVersion;
use tf_provider::Diagnostics;

use super::keyring::Keyring;
use super::machines::{BOOTSTRAP_TAG, CAS_TAG, generation_in};
use super::secret_store::{self, Stored};
use super::talosconfig;
use crate::cluster::model::ClusterModel;
use crate::cluster::spec::machine_config::has_secrets;
use crate::diagnostics;

/// What the caller's state says about the secrets.
pub(crate) enum SecretsLocation<'a> {
    /// It has them itself, unless a kill has lost them.
    State(Option<&'a Keyring>),
    /// They are in the secret store.
    SecretStore,
    /// The caller has no state. If the cloud denies every copy, `TALOSCONFIG` is used.
    NoState,
}

impl<'a> SecretsLocation<'a> {
    pub(crate) fn of(state: &ClusterModel, keyring: Option<&'a Keyring>) -> Self {
        // Listed machines have no user data, so their store always has a copy.
        if state.uses_secret_store() || (keyring.is_none() && state.fills_secret_store()) {
            Self::SecretStore
        } else {
            Self::State(keyring)
        }
    }
}

/// The result of [`read`].
pub(crate) enum Secrets {
    /// From the state or the secret store.
    Recorded(Keyring),
    /// From the machines, because that copy is missing, outdated or of another cluster.
    Recovered(Keyring),
    /// The caller may not read the secret store that its state names.
    Denied(clouds::Error),
    /// No copy is usable. Has the errors of those that could not be read.
    Missing(Diagnostics),
}

impl Secrets {
    /// Returns the keyring, or an error if a copy that may have it could not be read.
    pub(crate) fn readable(self, anchor: &AnchorResource) -> Result<Option<Keyring>, Diagnostics> {
        match self {
            Self::Recorded(keyring) | Self::Recovered(keyring) => Ok(Some(keyring)),
            Self::Denied(error) => Err(secret_store::unreadable(anchor, &error)),
            Self::Missing(errors) => errors.into_result().map(|()| None),
        }
    }
}

/// Reads the secrets of a cluster with these machines.
pub(crate) async fn read(
    cloud: &dyn Cloud,
    anchor: &AnchorResource,
    machines: &[Machine],
    location: SecretsLocation<'_>,
) -> Result<Secrets, Diagnostics> {
    let has_state = !matches!(location, SecretsLocation::NoState);
    let mut errors = Diagnostics::new();
    let recorded = match location {
        SecretsLocation::State(keyring) => keyring.cloned(),
        SecretsLocation::NoState if !secret_store::is_used(anchor) => None,
        SecretsLocation::NoState | SecretsLocation::SecretStore => {
            match secret_store::read(cloud, anchor).await? {
                Stored::Keyring(keyring) => Some(*keyring),
                Stored::Missing => None,
                Stored::Denied(error) if has_state => return Ok(Secrets::Denied(error)),
                Stored::Denied(error) => {
                    errors.extend(secret_store::unreadable(anchor, &error));
                    None
                }
            }
        }
    };
    // The stored copy changes only when a rotation is complete.
    let generation = newest_generation(machines);
    let recorded = match recorded.filter(|keyring| keyring.generation >= generation) {
        Some(keyring) if keyring.bundles().any(|it| belongs_to(it, machines)) => {
            return Ok(Secrets::Recorded(keyring));
        }
        unverified => unverified,
    };
    match from_user_data(cloud, machines, generation).await {
        Ok(Some(keyring)) => return Ok(Secrets::Recovered(keyring)),
        Ok(None) => {}
        Err(more) => errors.extend(more),
    }
    Ok(match (location, recorded) {
        // Only Terraform writes the state. If no copy has the machines' tags, the tags are wrong.
        (SecretsLocation::State(_), Some(keyring)) => Secrets::Recorded(keyring),
        (SecretsLocation::NoState, _) => match talosconfig::read_secrets(machines).await? {
            Some(bundle) => Secrets::Recovered(Keyring::new(bundle, generation)),
            None => Secrets::Missing(errors),
        },
        _ => Secrets::Missing(errors),
    })
}

/// Returns whether one of the machines was created with these secrets. If there are no machines,
/// no secrets can be told from others.
fn belongs_to(bundle: &SecretsBundle, machines: &[Machine]) -> bool {
    machines.is_empty()
        || machines
            .iter()
            .any(|machine| has_secrets(&machine.bundle_fingerprint, bundle))
}

fn control_plane(machines: &[Machine]) -> impl Iterator<Item = &Machine> {
    machines
        .iter()
        .filter(|machine| machine.role == MachineRole::ControlPlane)
}

fn newest_generation(machines: &[Machine]) -> u32 {
    control_plane(machines)
        .map(|machine| generation_in(&machine.tags, CAS_TAG))
        .max()
        .unwrap_or(0)
}

async fn from_user_data(
    cloud: &dyn Cloud,
    machines: &[Machine],
    generation: u32,
) -> Result<Option<Keyring>, Diagnostics> {
    let (newest, older) = control_plane(machines)
        .partition(|machine| generation_in(&machine.tags, CAS_TAG) == generation);
    let Some((bundle, old_cas)) = read_user_data(cloud, newest).await? else {
        return Ok(None);
    };
    let old_bundle = read_user_data(cloud, older).await?;
    Ok(Some(Keyring::new(bundle, generation).rotating_from(
        old_cas.filter(|_| generation > 0),
        old_bundle.map(|(bundle, _)| bundle),
    )))
}

/// Returns the secrets of one of these machines, and the other CAs that it accepted. Prefers the
/// node that bootstraps etcd.
async fn read_user_data(
    cloud: &dyn Cloud,
    mut machines: Vec<&Machine>,
) -> Result<Option<(SecretsBundle, Option<CaCertificates>)>, Diagnostics> {
    machines.sort_by_key(|machine| (!machine.tags.contains_key(BOOTSTRAP_TAG), machine.index));
    for machine in machines {
        let summary = format!("Cannot read the user data of instance `{}`", machine.id);
        let user_data = cloud
            .user_data(&machine.id)
            .await
            .map_err(|error| diagnostics::read_error(&summary, &error))?;
        let Some(user_data) = user_data else { continue };
        let instance = &machine.id;
        match SecretsBundle::from_machine_config(&user_data) {
            Ok(secrets) if has_secrets(&machine.bundle_fingerprint, &secrets) => {
                return Ok(Some((secrets, accepted_cas(&user_data))));
            }
            Ok(_) => tracing::warn!(instance, "the instance was created with other secrets"),
            Err(error) => tracing::warn!(instance, %error, "the user data has no secrets"),
        }
    }
    Ok(None)
}

/// Returns the additional CAs that user data accepts. Tries each version of Talos, because user
/// data does not say which one it was written for.
fn accepted_cas(user_data: &[u8]) -> Option<CaCertificates> {
    let text = std::str::from_utf8(user_data).ok()?;
    let parse = |minor| {
        MachineConfig::parse(text, &TalosVersion::parse(&format!("v1.{minor}.0")).ok()?).ok()
    };
    (TalosVersion::OLDEST_MINOR..=TalosVersion::NEWEST_MINOR)
        .rev()
        .find_map(parse)?
        .accepted_cas()
        .pop()
}
