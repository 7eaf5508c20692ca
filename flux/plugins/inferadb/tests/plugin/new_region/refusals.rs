//! What `new-region` refuses, without writing anything.

use super::{edit, refuses, tree};
use crate::repo::Repo;

#[test]
#[ignore = "needs kustomize"]
fn refuses_invalid_and_existing_names() {
    let repo = tree();
    let long = "n".repeat(25);
    for name in [
        "Lon1",
        "lon_1",
        "-lon",
        "1lon",
        "lon-",
        "../lon1",
        "",
        "for",
        long.as_str(),
    ] {
        refuses(
            &repo,
            &["--provider=aws", "--env=staging", "--", name],
            &["invalid region name", "1 to 24"],
        );
    }
    // The environment has modules with these names.
    for name in ["stack", "tailscale", "nyc1"] {
        refuses(
            &repo,
            &[
                name,
                "--provider=aws",
                "--env=staging",
                "--provider-region=eu-west-1",
            ],
            &["already exists"],
        );
    }
    refuses(
        &repo,
        &["fra1", "--provider=aws", "--env=staging"],
        &[
            "cannot derive the `aws` region from the name `fra1`",
            "`lon1` (eu-west-2)",
            "--provider-region",
        ],
    );
    refuses(
        &repo,
        &[
            "fra1",
            "--provider=aws",
            "--env=staging",
            "--provider-region=frankfurt",
        ],
        &["`--provider-region frankfurt`"],
    );
}

#[test]
#[ignore = "needs kustomize"]
fn refuses_environments_that_do_not_support_the_region() {
    let repo = tree();
    refuses(
        &repo,
        &["lon1", "--provider=aws", "--env=test"],
        &["`test`", "`dev`, `production`, `staging`"],
    );
    let other = Repo::new(&[("clusters/one/a.yaml", "")]);
    refuses(
        &other,
        &["lon1", "--provider=aws", "--env=staging"],
        &["`terraform/environments` contains none."],
    );
    refuses(
        &repo,
        &["lon1", "--provider=docker", "--env=dev"],
        &["terraform/environments/dev/regions.tf", "defines its own"],
    );
    for (arguments, message) in [
        (
            "lon1 --provider=docker --env=staging",
            "`aws`, `digitalocean`, `gcp` only",
        ),
        (
            "lon1 --provider=aws --env=trial",
            "supports one region only",
        ),
        (
            "lon1 --provider=gcp --env=trial",
            "environment `trial` supports `aws` only",
        ),
        (
            "lon1 --provider=gcp --env=staging --provider-region=eu-west-2",
            "such as `europe-west2`",
        ),
        (
            "fra1 --provider=digitalocean --env=staging --provider-region=fra1",
            "Set `--aws-region`",
        ),
        (
            "lon1 --provider=digitalocean --env=staging --zones=a,b,c",
            "`--zones` has no effect",
        ),
    ] {
        refuses(&repo, &arguments.split(' ').collect::<Vec<_>>(), &[message]);
    }
    refuses(
        &repo,
        &[
            "bjs1",
            "--provider=aws",
            "--env=staging",
            "--provider-region=cn-north-1",
            "--backup-replica-region=cn-northwest-1",
        ],
        &["different AWS partitions"],
    );
    refuses(
        &repo,
        &["lon1", "--provider=azure", "--env=staging"],
        &["possible values: aws, digitalocean, docker, gcp"],
    );
    for folder in ["flux/clusters/staging-nyc1", "flux/clusters/staging-sfo1"] {
        std::fs::remove_dir_all(repo.path().join(folder)).unwrap();
    }
    refuses(
        &repo,
        &["lon1", "--provider=aws", "--env=staging"],
        &["environment `staging` has no cluster", "flux/README.md"],
    );
}

#[test]
#[ignore = "needs kustomize"]
fn refuses_invalid_options() {
    let repo = tree();
    let refuses = |options: &[&str], messages: &[&str]| {
        refuses(
            &repo,
            &[&["lon1", "--provider=aws", "--env=staging"], options].concat(),
            messages,
        );
    };
    refuses(
        &["--cidr=10.20.0.0/16"],
        &[
            "the network `10.20.0.0/16` overlaps with `10.20.0.0/16`, used by region `sfo1` in \
             `terraform/environments/production/terraform.tfvars`",
            "--cidr",
        ],
    );
    // The pods of dev.
    refuses(
        &["--cidr=10.50.0.0/16", "--pod-cidr=10.105.128.0/20"],
        &["terraform/environments/dev/terraform.tfvars", "--pod-cidr"],
    );
    refuses(&["--cidr=10.50.3.0/16"], &["Did you mean `10.50.0.0/16`"]);
    refuses(
        &["--zones=eu-west-2a,eu-west-2b"],
        &["three different zones of `eu-west-2`"],
    );
    refuses(
        &["--zones=eu-west-2a,eu-west-2b,eu-west-1c"],
        &["three different zones of `eu-west-2`"],
    );
    refuses(
        &["--backup-replica-region=eu-west-2"],
        &["the region itself"],
    );
    refuses(
        &["--provider-region=us-west-1"],
        &["three availability zones"],
    );
    edit(
        &repo,
        "flux/clusters/staging-sfo1/cluster-settings.yaml",
        "FDB_VOLUME_SIZE: \"64Gi\"",
        "FDB_VOLUME_SIZE: \"32Gi\"",
    );
    refuses(
        &[],
        &["`staging-nyc1` and `staging-sfo1`", "`FDB_VOLUME_SIZE`"],
    );
    edit(
        &repo,
        "flux/clusters/staging-sfo1/cluster-settings.yaml",
        "FDB_VOLUME_SIZE: \"32Gi\"",
        "FDB_VOLUME_SIZE: \"64Gi\"",
    );
    repo.write(
        "flux/clusters/staging-nyc1/secret.yaml",
        "apiVersion: v1\nkind: Secret\nsops:\n    mac: ENC[AES256_GCM,data:x]\n",
    );
    refuses(
        &[],
        &["`flux/clusters/staging-nyc1/secret.yaml`, which is encrypted"],
    );
}
