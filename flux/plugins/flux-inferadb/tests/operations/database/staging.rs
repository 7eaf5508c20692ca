//! The infrastructure of a drill. Terraform is real, but each root module is one `terraform_data`.

use crate::workspace::Workspace;

pub(super) fn create(workspace: &Workspace) {
    let terraform = test_support::program("terraform").display().to_string();
    let script = format!(
        r#"#!/bin/sh -e
        root=~/roots/${{PWD##*/}}
        mkdir -p $root && cd $root
        echo 'resource "terraform_data" "cluster" {{}}' >main.tf
        exec '{terraform}' "$@""#
    );
    workspace.install("terraform", &script);
    workspace
        .shell("cd terraform/environments/staging/nyc1 && ~/bin/terraform apply -auto-approve");
}

/// Returns the regions whose states have resources.
pub(super) fn regions(workspace: &Workspace) -> String {
    workspace.shell("cd home/roots && grep -l terraform_data */terraform.tfstate | cut -d / -f 1")
}
