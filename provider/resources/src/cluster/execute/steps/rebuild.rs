//! Gives a node another machine on the same disks, on clouds where Talos cannot upgrade itself.

use planner::Trust;
use talos::version::TalosVersion;
use tf_provider::{Diagnostic, Diagnostics, path};

use super::create_machines::Boot;
use super::disruption::while_drained;
use super::upgrade_talos::check_running_configs;
use crate::capabilities::require;
use crate::cluster::execute::run::{BOOT_TIMEOUT, Context, ObservedNode};
use crate::diagnostics;

pub(crate) async fn rebuild_machine(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    trust: Trust,
) -> Result<(), Diagnostics> {
    let run = cx.run;
    let name = node.name();
    let installation = run.spec.installation_of(&node.machine.pool);
    let version = &installation.version;
    check_running_configs(cx)?;
    let failed = |error: clouds::Error| {
        diagnostics::apply_error(&format!("Cannot replace node `{name}`"), &error)
    };
    let host = require(run.cloud().container_host(), "rebuilding machines")?;
    let image_id = run
        .images()
        .of_type(&node.machine.machine_type, installation)
        .await?;
    // Before the drain, so that a missing image or a slow download keeps no node out of service.
    host.fetch_image(&image_id).await.map_err(failed)?;
    let (spec, _) = Boot {
        node: &cx.desired(&node.state.node)?,
        zone: &node.machine.zone,
        image_id,
        trust,
    }
    .spec(cx, &cx.configs())?;
    let rebuild = async {
        cx.report("Replacing the machine");
        let machine = host
            .rebuild_machine(&run.cluster_ref(), &node.machine.id, &spec)
            .await
            .map_err(failed)?;
        run.journal().created.remove(&node.machine.id);
        run.journal()
            .rebuilt
            .insert(node.machine.id.clone(), machine.id.clone());
        run.recorder.set_restarted(node.machine, &machine);
        let wait = async {
            cx.within(BOOT_TIMEOUT)
                .wait_for_talos_api(&[node.address()?])
                .await
                .map_err(|error| cx.wait_error(error))
        };
        let running: String = run
            .unless_crashed(std::slice::from_ref(&machine.id), wait)
            .await?
            .into_values()
            .collect();
        // A custom image can contain any version. Without this check, all nodes would get it.
        if TalosVersion::parse(&running).as_ref() != Ok(version) {
            return Err(wrong_version(&name, &spec.image_id, &running, version));
        }
        run.recorder.set_machine(run.spec, &machine, version, None);
        Ok(())
    };
    while_drained(cx, node, Box::pin(rebuild)).await
}

fn wrong_version(node: &str, image: &str, existing: &str, planned: &TalosVersion) -> Diagnostics {
    Diagnostic::error(format!(
        "Node `{node}` runs Talos {existing} instead of {planned}"
    ))
    .detail(format!(
        "The image `{image}` contains Talos {existing}. The remaining nodes were not \
         changed. Set `image` to an image of {planned}, or remove it to use the official one, \
         and apply again."
    ))
    .at(path!("image"))
    .into()
}
