//! The steps that remain after the files are written.

use std::fmt::Write as _;

use super::environment::Environment;
use super::region::Region;

struct Step {
    instruction: String,
    commands: Vec<String>,
}

/// Returns a numbered list of steps with their commands.
pub(super) fn describe(environment: &Environment, region: &Region, cluster_folder: &str) -> String {
    let mut out = "\nNext steps:\n".to_owned();
    for (index, step) in steps(environment, region, cluster_folder).iter().enumerate() {
        let _ = writeln!(out, "{}. {}", index + 1, step.instruction);
        for command in &step.commands {
            let _ = writeln!(out, "   $ {command}");
        }
    }
    out
}

fn steps(environment: &Environment, region: &Region, cluster_folder: &str) -> Vec<Step> {
    let (name, provider_region, folder) = (&region.name, &region.provider_region, environment.folder());
    let cluster = cluster_folder.rsplit('/').next().unwrap_or(cluster_folder);
    let environment_name = folder.rsplit('/').next().unwrap_or(folder);
    let mut steps = Vec::new();
    let mut add = |instruction: String, commands: Vec<String>| steps.push(Step { instruction, commands });
    if region.provider == "aws" {
        add(
            format!(
                "Check that your AWS account has the zones {}. If not, change `zones` in terraform/regions/{name}/aws/variables.tf.",
                region.zones.join(", ")
            ),
            vec![format!(
                "aws ec2 describe-availability-zones --region {provider_region} --query 'AvailabilityZones[].ZoneName'"
            )],
        );
    }
    if let Some(parameter) = environment.auth_key_parameter() {
        add(
            "Store Tailscale's auth key in the new region, and add the region's network to `autoApprovers` in Tailscale's access \
             controls."
                .to_owned(),
            vec![
                "read -rs AUTH_KEY".to_owned(),
                format!(
                    "aws ssm put-parameter --region {provider_region} --name {parameter} --type SecureString --overwrite --value \"$AUTH_KEY\""
                ),
            ],
        );
    }
    add(
        "Commit the files, and create the region.".to_owned(),
        vec![format!("terraform -chdir={folder} init"), format!("terraform -chdir={folder} apply")],
    );
    add(
        format!(
            "Print the cluster settings with the command below. If the values for {name} differ from \
             {cluster_folder}/cluster-settings.yaml, update that file and commit it."
        ),
        vec![format!("terraform -chdir={folder} output -json cluster_settings")],
    );
    add(
        "Get a kubeconfig for the new cluster. To find the program `terraform-provider-inferadb`, see docs/guides/cluster-access.md."
            .to_owned(),
        vec![format!(
            "terraform-provider-inferadb kubeconfig {environment_name}/{}/{provider_region}/{name}/{cluster} --output kubeconfig",
            region.provider
        )],
    );
    add(
        "Merge your commits. Set `TOKEN` to an access token for the Git repository (see \"Install Flux\" in flux/README.md). Then \
         install Flux."
            .to_owned(),
        vec![format!("KUBECONFIG=$PWD/kubeconfig GIT_PASSWORD=$TOKEN scripts/flux-bootstrap.sh {cluster}")],
    );
    steps
}
