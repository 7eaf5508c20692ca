//! The steps that remain after the files are written.

use std::fmt::Write as _;

use clouds::ProviderType;

use super::environment::Environment;
use super::region::Region;

struct Step {
    instruction: String,
    commands: Vec<String>,
}

/// Returns a numbered list of steps with their commands.
pub(super) fn describe(environment: &Environment, region: &Region) -> String {
    let mut out = "\nNext steps:\n".to_owned();
    for (index, step) in steps(environment, region).iter().enumerate() {
        let _ = writeln!(out, "{}. {}", index + 1, step.instruction);
        for command in &step.commands {
            let _ = writeln!(out, "   $ {command}");
        }
    }
    out
}

fn steps(environment: &Environment, region: &Region) -> Vec<Step> {
    let name = &region.name;
    let provider_region = &region.provider_region;
    let mut steps = Vec::new();
    let mut add = |instruction: String, commands: Vec<String>| {
        steps.push(Step {
            instruction,
            commands,
        });
    };
    if region.provider == ProviderType::Aws {
        add(
            format!(
                "Check that your AWS account has the zones {}. If not, change `zones` in \
                 terraform/regions/{name}/aws/variables.tf.",
                region.zones.join(", ")
            ),
            vec![format!(
                "aws ec2 describe-availability-zones --region {provider_region} --query \
                 'AvailabilityZones[].ZoneName'"
            )],
        );
    } else {
        add(
            "Prepare the cloud's account as docs/choosing-clouds.md describes, and add it to the \
             environment."
                .to_owned(),
            vec![format!("flux inferadb init {}", environment.name)],
        );
    }
    if environment.has_tailscale() {
        add(
            "Add the region's network, pod and DNS addresses to the tailnet's policy: \
             docs/tailnet-policy.md"
                .to_owned(),
            Vec::new(),
        );
    }
    if environment.name == "production" {
        add("Add the region to the dashboards, and create its heartbeat check: docs/observability.md".to_owned(), Vec::new());
    }
    add(
        "Commit and push the files. Then create the region, with its secrets and Flux.".to_owned(),
        vec![format!(
            "flux inferadb bootstrap {} {name}",
            environment.name
        )],
    );
    add(
        "Start the replication to the new standby.".to_owned(),
        vec![format!(
            "flux inferadb failback {} --region {name}",
            environment.name
        )],
    );
    steps
}
