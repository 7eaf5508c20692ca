//! The secrets of a cluster, with both sets of CAs during a rotation.
//!
//! The user data of control-plane nodes stores them, and the private state or the secret store
//! has a copy. New CAs count from the moment that such user data has them. Until then, nothing uses
//! their keys, and a resumed apply generates others.

use std::collections::BTreeMap;

use clouds::{Machine, MachineRole};
use planner::Trust;
use serde::{Deserialize, Serialize};
use talos::client::{Clients, Identity};
use talos::config::MachineConfig;
use talos::kubernetes::KubernetesClient;
use talos::secrets::{CaCertificates, ClusterDetails, SecretsBundle};
use tf_provider::{Diagnostic, Diagnostics, path};
use zeroize::Zeroizing;

use super::credentials;
use super::credentials::RUN_LIFETIME;
use super::machines::CAS_TAG;
use crate::cluster::spec::cluster::Spec;

/// The secrets of a cluster. The type has no `Debug`, so that they reach no log.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Keyring {
    /// The secrets. During a rotation, they have the new CAs.
    pub(crate) bundle: SecretsBundle,
    pub(crate) generation: u32,
    old_cas: Option<CaCertificates>,
    /// During a rotation, the secrets with the old CAs. They cannot be read back once the last old
    /// control-plane node is gone.
    old_bundle: Option<SecretsBundle>,
    /// The generation of the old CAs, while no user data has the new ones.
    #[serde(skip)]
    pending_from: Option<u32>,
}

impl Keyring {
    pub(crate) fn new(bundle: SecretsBundle, generation: u32) -> Self {
        Self {
            bundle,
            generation,
            old_cas: None,
            old_bundle: None,
            pending_from: None,
        }
    }

    /// Adds what the user data has of an unfinished rotation.
    pub(super) fn rotating_from(
        self,
        old_cas: Option<CaCertificates>,
        old_bundle: Option<SecretsBundle>,
    ) -> Self {
        Self {
            old_cas,
            old_bundle,
            ..self
        }
    }

    /// Returns the secrets with the new CAs, and with the old ones.
    pub(super) fn bundles(&self) -> impl Iterator<Item = &SecretsBundle> {
        std::iter::once(&self.bundle).chain(&self.old_bundle)
    }

    /// Returns the secrets in a config with this trust.
    pub(crate) fn bundle_for(&self, trust: Trust) -> &SecretsBundle {
        self.old_bundle
            .as_ref()
            .filter(|_| self.is_rotating() && !trust.has_new_keys())
            .unwrap_or(&self.bundle)
    }

    /// Begins a rotation if this generation is a later one.
    pub(crate) fn for_generation(self, generation: u32) -> Result<Self, Diagnostic> {
        let current = self.generation;
        let refused = |summary: &str, next_step: String| {
            Err(Diagnostic::error(summary)
                .detail(next_step)
                .at(path!("ca_generation")))
        };
        if generation == current {
            return Ok(self);
        }
        if generation < current {
            return refused(
                "`ca_generation` cannot decrease",
                format!(
                    "Nodes already have the CAs of generation {current}. Set `ca_generation = \
                     {current}`."
                ),
            );
        }
        if self.is_rotating() {
            return refused(
                "The previous rotation of the CAs is unfinished",
                format!("First apply with `ca_generation = {current}`."),
            );
        }
        let failed = |error| {
            Diagnostic::error("Cannot generate new CAs")
                .detail(format!("{error}. No node was changed."))
        };
        let bundle = self.bundle.with_new_cas().map_err(failed)?;
        let old_cas = Some(self.bundle.ca_certificates());
        Ok(Self {
            bundle,
            generation,
            old_cas,
            old_bundle: Some(self.bundle),
            pending_from: Some(current),
        })
    }

    pub(crate) fn is_rotating(&self) -> bool {
        self.old_cas.is_some()
    }

    /// Returns whether one of these machines has just stored the new CAs.
    pub(crate) fn commit(&mut self, machines: &[Machine]) -> bool {
        let has_them = |it: &Machine| it.role == MachineRole::ControlPlane && self.is_in(&it.tags);
        let is_stored = self.pending_from.is_some() && machines.iter().any(has_them);
        self.pending_from.take_if(|_| is_stored);
        is_stored
    }

    /// Forgets the old CAs.
    pub(crate) fn finish_rotation(self) -> Self {
        Self::new(self.bundle, self.generation)
    }

    /// Returns the value of [`CAS_TAG`] for a new machine.
    pub(crate) fn tag(&self, trust: Trust) -> Option<String> {
        (self.generation > 0 && trust.has_new_keys())
            .then(|| format!("{}:{}", self.generation, self.bundle.fingerprint()))
    }

    /// Returns whether the user data of a machine with these tags has the new CAs.
    pub(crate) fn is_in(&self, tags: &BTreeMap<String, String>) -> bool {
        !self.is_rotating() || tags.get(CAS_TAG) == self.tag(Trust::New).as_ref()
    }

    /// Returns the secrets that all nodes accept, and that outlive a kill.
    pub(crate) fn stored(&self) -> &SecretsBundle {
        self.old_bundle
            .as_ref()
            .filter(|_| self.pending_from.is_some())
            .unwrap_or(&self.bundle)
    }

    /// Returns the generation of [`Keyring::stored`].
    pub(crate) fn stored_generation(&self) -> u32 {
        self.pending_from.unwrap_or(self.generation)
    }

    /// Returns [`Keyring::stored`] in the format of `talosctl gen secrets`.
    pub(crate) fn to_file(&self, spec: &Spec) -> Zeroizing<String> {
        let cluster = &spec.input.cluster;
        self.stored().to_file(&ClusterDetails {
            ca_generation: Some(self.stored_generation()),
            config_contract: Some(cluster.contract.clone()),
            pod_cidr: cluster.pod_cidrs.first().map(ToString::to_string),
            service_cidr: cluster.service_cidrs.first().map(ToString::to_string),
        })
    }

    /// Returns whether a config accepts the CAs of a rotation other than the one in progress.
    pub(crate) fn has_revoked_cas_in(&self, config: &MachineConfig) -> bool {
        let is_in_use = |cas: &CaCertificates| {
            Some(cas) == self.old_cas.as_ref() || *cas == self.bundle.ca_certificates()
        };
        self.stored_generation() > 0 && !config.accepted_cas().iter().all(is_in_use)
    }

    pub(crate) fn trust_of(&self, config: &MachineConfig) -> Trust {
        let Some(old) = &self.old_cas else {
            return Trust::New;
        };
        let new = self.bundle.ca_certificates();
        let accepted = config.accepted_cas();
        match config.issuing_cas() {
            Some(issuing) if issuing == new && accepted.contains(old) => Trust::NewAndOld,
            Some(issuing) if issuing == new => Trust::New,
            _ if accepted.contains(&new) => Trust::OldAndNew,
            _ => Trust::Old,
        }
    }

    /// Returns a config with other CAs. Outside a rotation, it stays as it is.
    pub(crate) fn with_trust(&self, config: MachineConfig, trust: Trust) -> MachineConfig {
        let Some(old) = &self.old_cas else {
            return config;
        };
        match (trust, &self.old_bundle) {
            (Trust::New, _) => config.with_cas(&self.bundle, &[]),
            (Trust::Old | Trust::OldAndNew, Some(bundle)) => {
                config.with_cas(bundle, &[self.bundle.ca_certificates()])
            }
            _ => config.with_cas(&self.bundle, std::slice::from_ref(old)),
        }
    }

    /// Returns clients for the nodes' Talos API, and for the Kubernetes API at this URL.
    pub(crate) fn connect(&self, url: &str) -> Result<(Clients, KubernetesClient), Diagnostics> {
        let connect = || -> Result<_, Box<dyn std::error::Error>> {
            let mut talos = Identity::talos_admin(self.stored(), RUN_LIFETIME)?;
            let mut kubernetes = Identity::kubernetes_admin(self.stored(), RUN_LIFETIME)?;
            if let Some(other) = if self.pending_from.is_some() {
                Some(self.bundle.ca_certificates())
            } else {
                self.old_cas.clone()
            } {
                talos = talos.also_trusting(&other.talos)?;
                kubernetes = kubernetes.also_trusting(&other.kubernetes)?;
            }
            Ok((
                Clients::new(&talos)?,
                KubernetesClient::new(url, &kubernetes)?,
            ))
        };
        connect().map_err(|error| credentials::invalid(&error.to_string()))
    }
}
