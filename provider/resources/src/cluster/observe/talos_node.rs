//! What one node says through the Talos API.

use talos::client::{Client, ErrorKind};
use talos::config::MachineConfig;
use talos::version::TalosVersion;

use super::facts::TalosFacts;

pub(crate) async fn read_talos(
    client: &Client,
    needs_boot_id: bool,
) -> Result<TalosFacts, talos::client::Error> {
    let boot_id = async {
        if needs_boot_id {
            client.boot_id().await.map(Some)
        } else {
            Ok(None)
        }
    };
    let (version, schematic, config, next, boot_id) = tokio::try_join!(
        client.version(),
        client.schematic(),
        client.machine_config(),
        client.next_machine_config(),
        boot_id
    )?;
    let version = TalosVersion::parse(&version).map_err(|error| talos::client::Error {
        node: client.address().to_owned(),
        call: "Version",
        kind: ErrorKind::Malformed(error.to_string()),
    })?;
    let fingerprint = |text: &str| {
        MachineConfig::parse(text, &version)
            .ok()
            .map(|config| config.fingerprint())
    };
    let has_staged_config =
        next.is_some_and(|next| next != config && fingerprint(&next) != fingerprint(&config));
    Ok(TalosFacts {
        version,
        schematic,
        config: Some(config),
        withheld: None,
        address: client.address().to_owned(),
        has_staged_config,
        boot_id,
    })
}
