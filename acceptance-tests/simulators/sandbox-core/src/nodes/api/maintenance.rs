//! The API of a node in maintenance mode, which has no config yet.

use std::sync::Arc;

use proto::talos::machine::apply_configuration_request::Mode;
use proto::talos::machine::{
    ApplyConfiguration, ApplyConfigurationRequest, ApplyConfigurationResponse,
};
use proto::talos::storage::{Disks, DisksResponse};
use tonic::Status;

use super::grpc::Reply;
use super::installation;
use super::{Call, apply_config, cosi, machine, split_path};
use crate::nodes::config::ConfigError;
use crate::nodes::versions;

pub(super) async fn answer(call: Call) -> Result<Reply, Status> {
    let (service, method) = split_path(&call.path)?;
    match service {
        "cosi.resource.State" if cosi::METHODS.contains(&method) => cosi::answer(&call, method),
        "storage.StorageService" => Ok(Reply::message(&DisksResponse {
            messages: vec![Disks::default()],
        })),
        "machine.MachineService" => match method {
            "ApplyConfiguration" => apply(&call).await,
            "Version" if versions::minor(&call.talos()) >= 14 => {
                machine::answer(&call, method).await
            }
            // Talos answers these over SideroLink only.
            "MetaDelete" | "MetaWrite" | "Reset" | "Upgrade" | "Version" => Err(
                Status::unimplemented("API is not implemented in maintenance mode"),
            ),
            "GenerateConfiguration" => Err(Status::unknown("invalid generate request")),
            "GenerateClientConfiguration" => Err(Status::unimplemented(
                "client configuration (talosconfig) can't be generated in the maintenance mode",
            )),
            known if machine::METHODS.contains(&known) => Err(Status::unimplemented(format!(
                "method {known} not implemented"
            ))),
            other => Err(Status::unimplemented(format!(
                "unknown method {other} for service {service}"
            ))),
        },
        other => Err(Status::unimplemented(format!("unknown service {other}"))),
    }
}

async fn apply(call: &Call) -> Result<Reply, Status> {
    let request: ApplyConfigurationRequest = call.decode()?;
    let unsupported = match Mode::try_from(request.mode) {
        Ok(Mode::Reboot | Mode::Auto | Mode::Try) => None,
        Ok(Mode::NoReboot) => Some("no-reboot".to_owned()),
        Ok(Mode::Staged) => Some("staged".to_owned()),
        Err(_) => Some(request.mode.to_string()),
    };
    if let Some(mode) = unsupported {
        return Err(Status::unimplemented(format!(
            "apply configuration --mode='{mode}' is not supported in maintenance mode"
        )));
    }
    let config = apply_config::load(call, &request)
        .await
        .map_err(|error| match error {
            ConfigError::Parse(message) => {
                Status::unknown(format!("failed to parse config: {message}"))
            }
            invalid @ ConfigError::Invalid(_) => {
                Status::invalid_argument(format!("configuration validation failed: {invalid}"))
            }
        })?;
    let mut answer = ApplyConfiguration::default();
    let target = call.read(|node| installation::target(node, &config))??;
    if request.dry_run {
        "Dry run summary:\nNode is running in maintenance mode and does not have a config yet."
            .clone_into(&mut answer.mode_details);
    } else {
        let (runtime, client) = (Arc::clone(&call.runtime), call.client.clone());
        let id = call.id.clone();
        let boot = call.boot;
        call.runtime.spawn_until_terminated(&call.id, async move {
            // The answer must arrive before the node installs Talos and reboots.
            client.close_gracefully().await;
            if let Some(disk) = target
                && !installation::run(&runtime, &id, boot, &config, &disk).await
            {
                return runtime.shut_down(&id, boot, true).await;
            }
            runtime.state.update(|state| {
                if let Some(node) = state.in_boot(&id, boot) {
                    node.disk.config = Some(config);
                }
            });
            runtime.shut_down(&id, boot, true).await;
        });
    }
    Ok(Reply::message(&ApplyConfigurationResponse {
        messages: vec![answer],
    }))
}
