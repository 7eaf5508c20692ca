//! `ApplyConfiguration` on a node that has a config.

use std::sync::Arc;
use std::time::Duration;

use proto::talos::machine::apply_configuration_request::Mode;
use proto::talos::machine::{
    ApplyConfiguration, ApplyConfigurationRequest, ApplyConfigurationResponse,
};
use tonic::Status;

use super::certificate::renew_certificate;
use super::grpc::Reply;
use super::{Call, diff};
use crate::nodes::config::MachineConfig;
use crate::nodes::runtime::Runtime;
use crate::nodes::services::registration;
use crate::nodes::versions;

/// Default timeout of the mode `try`.
const TRY_TIMEOUT: Duration = Duration::from_mins(1);

pub(super) async fn answer(call: &Call) -> Result<Reply, Status> {
    let request: ApplyConfigurationRequest = call.decode()?;
    let requested = Mode::try_from(request.mode);
    if requested != Ok(Mode::Try) {
        call.update(|node| node.config_before_trial = None);
    }
    let new = load(call, &request)
        .await
        .map_err(|error| Status::invalid_argument(error.to_string()))?;
    let current = call
        .read(|node| node.config.clone())?
        .ok_or_else(|| Status::unavailable("the node has no active config"))?;
    let without_reboot = versions::applies_without_reboot(&call.talos());
    let requires_reboot = !without_reboot && current.requires_reboot_for(&new);
    let reboot_error = || {
        format!(
            "this config change can't be applied in immediate mode\ndiff:\n{}",
            diff_of(&current, &new)
        )
    };
    // The answer repeats unknown modes, which count as a reboot.
    let (mode, number) = match requested {
        Ok(Mode::Auto) if requires_reboot => (Mode::Reboot, Mode::Reboot as i32),
        Ok(Mode::Auto) => (Mode::NoReboot, Mode::NoReboot as i32),
        Ok(Mode::NoReboot | Mode::Try) if requires_reboot => {
            return Err(Status::invalid_argument(reboot_error()));
        }
        Ok(Mode::Reboot) if without_reboot => {
            return Err(Status::unimplemented(
                "the REBOOT mode is not supported, please use AUTO or NO_REBOOT modes instead",
            ));
        }
        Ok(known) => (known, known as i32),
        Err(_) => (Mode::Reboot, request.mode),
    };
    let mut details = match mode {
        Mode::Reboot | Mode::Auto => "Applied configuration with a reboot".to_owned(),
        Mode::NoReboot | Mode::Try => "Applied configuration without a reboot".to_owned(),
        Mode::Staged => "Staged configuration to be applied after the next reboot".to_owned(),
    };
    let mut warnings = Vec::new();
    if request.dry_run {
        let diff = if current.has_same_content(&new) {
            "No changes.".to_owned()
        } else {
            diff_of(&current, &new)
        };
        details =
            format!("Dry run summary:\n{details} (skipped in dry-run).\nConfig diff:\n\n{diff}");
    } else {
        warnings = new.warnings();
        if requested == Ok(Mode::Auto) && requires_reboot {
            details = format!("{details}: {}", reboot_error());
        }
        if mode == Mode::Try {
            let timeout = request
                .try_mode_timeout
                .and_then(|timeout| Duration::try_from(timeout).ok())
                .unwrap_or(TRY_TIMEOUT);
            details.push_str(
                "\nThe config is applied in 'try' mode and will be automatically reverted back in ",
            );
            details.push_str(&go_duration(timeout));
            try_config(call, current, new, timeout);
        } else {
            call.update(|node| node.write_config(new.clone()));
            match mode {
                Mode::NoReboot => activate(&call.runtime, &call.id, call.boot, new),
                Mode::Reboot | Mode::Auto => call.shut_down(true),
                Mode::Staged | Mode::Try => {}
            }
        }
    }
    let answer = ApplyConfiguration {
        metadata: None,
        warnings,
        mode: number,
        mode_details: details,
    };
    Ok(Reply::message(&ApplyConfigurationResponse {
        messages: vec![answer],
    }))
}

/// Records the config of a request, and loads it.
pub(super) async fn load(
    call: &Call,
    request: &ApplyConfigurationRequest,
) -> Result<MachineConfig, crate::nodes::config::ConfigError> {
    call.runtime.state.update(|state| {
        state
            .configs
            .push(String::from_utf8_lossy(&request.data).into_owned());
    });
    call.runtime
        .libraries
        .load(&call.talos(), &request.data)
        .await
}

fn diff_of(old: &MachineConfig, new: &MachineConfig) -> String {
    diff::unified(
        &String::from_utf8_lossy(old.bytes()),
        &String::from_utf8_lossy(new.bytes()),
    )
}

/// Activates a config, and restores the previous one after the timeout.
fn try_config(call: &Call, current: MachineConfig, new: MachineConfig, timeout: Duration) {
    let trial = call.runtime.state.update(|state| {
        let node = state.in_boot(&call.id, call.boot)?;
        node.trials += 1;
        // Also if that is the config of another trial (`RollbackToConfigAfter` of Talos).
        node.config_before_trial = Some((node.trials, current));
        Some(node.trials)
    });
    activate(&call.runtime, &call.id, call.boot, new);
    let runtime = Arc::clone(&call.runtime);
    let id = call.id.clone();
    let boot = call.boot;
    call.runtime.spawn(&call.id, async move {
        tokio::time::sleep(timeout).await;
        let previous = runtime.state.update(|state| {
            let node = state.in_boot(&id, boot)?;
            node.config_before_trial
                .take_if(|(number, _)| Some(*number) == trial)
                .map(|(_, previous)| previous)
        });
        if let Some(previous) = previous {
            activate(&runtime, &id, boot, previous);
        }
    });
}

/// Applies a config without a reboot and without a call, as if another client had applied it.
pub(crate) async fn apply_text(runtime: &Arc<Runtime>, id: &str, text: &str) -> Result<(), String> {
    let node = runtime
        .state
        .read()
        .nodes
        .get(id)
        .map(|node| (node.boot, node.system.talos.clone()));
    let (boot, talos) = node.ok_or_else(|| format!("instance `{id}` does not exist"))?;
    let config = runtime
        .libraries
        .load(&talos, text.as_bytes())
        .await
        .map_err(|error| error.to_string())?;
    runtime.state.update(|state| {
        if let Some(node) = state.in_boot(id, boot) {
            node.write_config(config.clone());
        }
    });
    activate(runtime, id, boot, config);
    Ok(())
}

/// Makes a config the active one.
fn activate(runtime: &Arc<Runtime>, id: &str, boot: u64, config: MachineConfig) {
    let previous = runtime.state.update(|state| {
        let node = state.in_boot(id, boot)?;
        node.config_version += 1;
        node.config.replace(config.clone())
    });
    if let Some(previous) = previous {
        renew_certificate(runtime, id, &previous, &config);
        registration::update(runtime, id);
        let shared = Arc::clone(runtime);
        let node = id.to_owned();
        runtime.spawn(id, async move {
            tokio::time::sleep(shared.timing.controllers).await;
            shared.state.update(|state| {
                if let Some(node) = state.in_boot(&node, boot) {
                    node.put_into_effect(config);
                }
            });
        });
    }
}

/// Formats a duration like Go: `1m0s`, `4s`.
fn go_duration(duration: Duration) -> String {
    let seconds = duration.as_secs();
    let milliseconds = duration.subsec_millis();
    let rest = if milliseconds == 0 {
        format!("{}s", seconds % 60)
    } else {
        format!(
            "{}.{}s",
            seconds % 60,
            format!("{milliseconds:03}").trim_end_matches('0')
        )
    };
    match (seconds / 3600, seconds / 60 % 60) {
        (0, 0) if seconds == 0 && milliseconds > 0 => format!("{milliseconds}ms"),
        (0, 0) => rest,
        (0, minutes) => format!("{minutes}m{rest}"),
        (hours, minutes) => format!("{hours}h{minutes}m{rest}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_durations_like_go() {
        let durations = [
            (60_000, "1m0s"),
            (4_000, "4s"),
            (1_500, "1.5s"),
            (3_600_000, "1h0m0s"),
            (20, "20ms"),
        ];
        for (milliseconds, text) in durations {
            assert_eq!(go_duration(Duration::from_millis(milliseconds)), text);
        }
    }
}
