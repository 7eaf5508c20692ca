//! The infrastructure of a drill. Terraform is real, but its regions are `terraform_data`.

use crate::workspace::Workspace;

pub(super) const ROOT: &str = "terraform/environments/staging";

pub(super) fn create(workspace: &Workspace) {
    workspace.write("provider/version", env!("CARGO_PKG_VERSION"));
    workspace.shell(&format!(
        "rm -r terraform/accounts && cd {ROOT} && ls *.tf | grep -v -e variables -e drill -e regions | \
         xargs rm"
    ));
    workspace.write(
        &format!("{ROOT}/main.tf"),
        "resource \"terraform_data\" \"cluster\" {\n  for_each = local.region_values\n}\n",
    );
    for (region, cloud_region) in [("nyc1", "us-east-1"), ("sfo1", "us-west-2")] {
        workspace.write(
            &format!("terraform/regions/{region}/aws/variables.tf"),
            &format!("variable \"provider_region\" {{\n  default = \"{cloud_region}\"\n}}\n"),
        );
    }
    workspace.shell(&format!("sed -i '/^locals {{/,$d' {ROOT}/regions.tf"));
    // The validations refer to what is deleted.
    workspace.shell(&format!(
        "sed -i '/^  validation {{/,/^  }}/d' {ROOT}/variables.tf"
    ));
    let values = "--account 123456789012 --domain staging.example.com --email ops@example.com \
                  --image-repository ghcr.io/example";
    workspace
        .run(&format!(
            "init staging {values} --git-url https://git.example/fork --allowed-client-cidrs \
             203.0.113.0/24"
        ))
        .exits(0);
    workspace.shell(&format!(
        "cd {ROOT} && terraform init && terraform apply -auto-approve"
    ));
}
