//! Follows `docs/deploy/using-the-modules.md`, with the modules in a Git repository and without the
//! plugin.

use terraform_driver::Kind;
use terraform_driver::workspace::Install;
use tokio::process::Command;

use crate::page::fenced_blocks;
use crate::roles::of_type;
use crate::tree::{Tree, read};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws, terraform-provider-aws, machinery"]
async fn the_guide_creates_a_cluster_with_own_patches() {
    let tree = Tree::with_aws(Kind::Terraform, Install::Mirror).await;
    let script = "git init -q && git add terraform/modules terraform/talos && \
                  git -c user.name=a -c user.email=a@example.com commit -qm modules && git tag COMMIT";
    let mut git = Command::new("sh");
    git.args(["-c", script])
        .current_dir(tree.path())
        .env("GIT_CONFIG_GLOBAL", "/dev/null");
    assert!(git.status().await.unwrap().success());
    let main = fenced_blocks(&read("docs/deploy/using-the-modules.md"), "hcl")
        .concat()
        .replace("REPOSITORY", &format!("file://{}", tree.path().display()))
        .replace("10.60.0.0/16", &tree.cidr_blocks()[0])
        .replace("203.0.113.7/32", "127.0.0.0/8");
    let patch = "machine:\n  sysctls:\n    vm.swappiness: '7'\n";
    tree.write("terraform/own/main.tf", &main);
    tree.write("terraform/own/patches/swap.yaml", patch);

    tree.run("own", &["init", "-no-color"]).await.succeeds();
    tree.apply("own", &[]).await.succeeds();
    let resources = tree.resources("own").await;
    let cluster = &of_type(&resources, "inferadb_cluster").next().unwrap()["values"];
    assert_eq!(
        cluster["config_patches"]
            .as_array()
            .unwrap()
            .last()
            .unwrap(),
        &format!("{patch}# Source: patches/swap.yaml\n")
    );
    assert_eq!(tree.output("own", "cluster_id").await, cluster["id"]);
    assert_eq!(of_type(&resources, "aws_iam_role").count(), 2);

    tree.write(
        "terraform/own/patches/typo.yaml",
        "machine:\n  sysctl: {}\n",
    );
    let plan = tree.run("own", &["plan", "-no-color"]).await;
    let error = "patches/typo.yaml, line 2, `machine.sysctl`";
    assert!(plan.stderr.contains(error), "{}", plan.stderr);
}
