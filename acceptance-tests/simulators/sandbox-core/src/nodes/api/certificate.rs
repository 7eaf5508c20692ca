//! The server certificate of the Talos API.

use std::sync::Arc;

use rcgen::ExtendedKeyUsagePurpose;

use crate::nodes::config::MachineConfig;
use crate::nodes::pki::{self, PkiError, Subject};
use crate::nodes::runtime::Runtime;
use crate::nodes::state::{Api, Service, State};
use crate::nodes::versions;

/// Returns the config with which the certificate of a node is signed: its own or, for a worker,
/// that of a control-plane node whose trustd it trusts.
pub(crate) fn signer(state: &State, config: &MachineConfig) -> Option<MachineConfig> {
    if config.is_control_plane() {
        return Some(config.clone());
    }
    let servers = state
        .control_plane(config.cluster_key())
        .filter(|node| node.service("trustd").is_some_and(Service::is_up));
    let mut configs = servers.filter_map(|node| node.config.as_ref());
    configs
        .find(|signer| {
            signer.token() == config.token() && config.talos_cas().trusts(&signer.talos_cas())
        })
        .cloned()
}

/// Issues the certificate for a node that runs this config. It accepts the clients that the signer
/// accepts at this moment, regardless of its own config (`generateWorker` in
/// `controllers/secrets/api.go` of Talos).
pub(crate) fn issue_certificate(
    runtime: &Runtime,
    id: &str,
    config: &MachineConfig,
    signer: &MachineConfig,
) -> Result<Api, PkiError> {
    let authority = signer.talos_authority().ok_or(PkiError::Authority)?;
    let (hostname, (names, addresses), talos) = {
        let state = runtime.state.read();
        let node = state.nodes.get(id).ok_or(PkiError::Authority)?;
        (
            node.hostname(),
            node.api_sans(config),
            node.system.talos.clone(),
        )
    };
    let subject = Subject {
        common_name: Some(&hostname),
        organizations: &[],
        names: &names,
        addresses: &addresses,
        usage: ExtendedKeyUsagePurpose::ServerAuth,
        lifetime: time::Duration::days(1),
    };
    let issued = pki::issue(&authority, &subject)?;
    let cas = signer.talos_cas();
    let tls = pki::talos_tls(&cas.accepted, &issued, versions::requires_tls13(&talos))?;
    Ok(Api {
        tls,
        cas,
        maintenance: false,
    })
}

/// Issues a new certificate if a config change has changed the names or the CAs. A worker keeps the
/// previous one until it finds a signer.
pub(super) fn renew_certificate(
    runtime: &Arc<Runtime>,
    id: &str,
    previous: &MachineConfig,
    config: &MachineConfig,
) {
    let inputs = |config: &MachineConfig| {
        (
            config.talos_cas(),
            config.cert_sans(),
            config.hostname(),
            config.token(),
        )
    };
    if inputs(previous) == inputs(config) {
        return;
    }
    let available = signer(&runtime.state.read(), config);
    if let Some(signer) = available {
        return replace_certificate(runtime, id, config, &signer);
    }
    let shared = Arc::clone(runtime);
    let node = id.to_owned();
    runtime.spawn(id, async move {
        let configs = shared.state.wait_for(|state| {
            let config = state.nodes.get(&node)?.config.as_ref()?;
            Some((signer(state, config)?, config.clone()))
        });
        let (signer, config) = configs.await;
        replace_certificate(&shared, &node, &config, &signer);
    });
}

fn replace_certificate(
    runtime: &Runtime,
    id: &str,
    config: &MachineConfig,
    signer: &MachineConfig,
) {
    match issue_certificate(runtime, id, config, signer) {
        Ok(api) => runtime.state.update(|state| {
            if let Some(node) = state.nodes.get_mut(id).filter(|node| node.api.is_some()) {
                node.api = Some(api);
            }
        }),
        Err(error) => tracing::warn!(
            instance = id,
            "cannot renew the certificate of the Talos API: {error}"
        ),
    }
}
