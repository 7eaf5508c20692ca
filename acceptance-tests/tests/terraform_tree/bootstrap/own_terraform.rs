//! A generated root takes the user's own providers, modules, override files and backend, and the
//! user can run Terraform in it.

use terraform_driver::Kind;

use super::digitalocean::KEY_FILE;
use super::laptop::Laptop;

const ROOT: &str = "terraform/environments/trial/nyc1";
const BOOTSTRAP: &str = "flux inferadb bootstrap trial --until infrastructure --yes";
const PLAN: &str = "flux inferadb bootstrap trial --until infrastructure --dry-run";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, helm, kustomize, gpg, unzip, age, sops"]
async fn a_root_takes_the_users_terraform() {
    let laptop = Laptop::on_digitalocean(Kind::Terraform).await;
    // From a well-known template, and from earlier releases.
    laptop.write(".gitignore", "override.tf\n*_override.tf\n*.tfvars");
    let recipient = laptop.new_age_key(KEY_FILE).await;
    let init = format!(
        "flux inferadb init trial --cloud digitalocean --components monitoring --git-url {} \
         --secret-recipients {recipient} --allowed-client-cidrs 127.0.0.0/8 \
         --admin-cidrs 127.0.0.0/8 {}",
        laptop.git_url(),
        laptop.network("nyc1", 0)
    );
    let app = "flux inferadb create app hello --image example.com/hello:1 --host a.example.com";
    laptop
        .run(&format!("{init} && {app} --port 80"))
        .await
        .succeeds();

    let write = async |path: &str, text: &str| {
        laptop
            .run(&format!("mkdir -p $(dirname {path})"))
            .await
            .succeeds();
        laptop.write(path, text);
    };
    // The built-in provider needs no download.
    let own = r#"
        terraform {
          required_providers {
            terraform = { source = "terraform.io/builtin/terraform" }
          }
        }
        module "dns" {
          source  = "../../../../modules/dns"
          address = module.region.ingress_address
        }"#;
    write(&format!("{ROOT}/dns.tf"), own).await;
    let module = r#"
        variable "address" { type = string }
        module "record" { source = "../record" }"#;
    write("modules/dns/main.tf", module).await;
    let record =
        r#"resource "terraform_data" "this" { input = file("${path.root}/../../../../zone") }"#;
    write("modules/record/main.tf", record).await;
    write("zone", "example.com").await;
    write(&format!("{ROOT}/terraform.tfvars"), "").await;
    laptop.push().await;
    let output = laptop.run(PLAN).await.succeeds();
    // The region, the cluster, Flux' revision, and the record.
    assert!(output.contains("create 4 resources"), "{output}");
    assert_eq!(laptop.run("git status --porcelain").await.succeeds(), "");

    // Another clone would plan something else.
    let refuses = async |text: &str| {
        let ended = laptop.run(BOOTSTRAP).await;
        assert!(
            ended.code == Some(2) && ended.output.contains(text),
            "{}",
            ended.output
        );
    };
    write("modules/record/main.tf", "").await;
    refuses("`modules/record/main.tf` differs").await;
    let backend = format!(
        "terraform {{\n  backend \"local\" {{ path = \"{}/own.tfstate\" }}\n}}\n",
        laptop.home().display()
    );
    write(&format!("{ROOT}/backend_override.tf"), &backend).await;
    laptop.push().await;
    refuses("backend_override.tf`, but Git ignores it").await;

    laptop
        .run(&format!("git add --force {ROOT}/backend_override.tf"))
        .await
        .succeeds();
    laptop.push().await;
    // `terraform init` leaves such a clone for a module from Git.
    let clone = format!("git init -q {ROOT}/.terraform/modules/clone && {BOOTSTRAP}");
    laptop.run(&clone).await.succeeds();
    let state = laptop.run("cat ~/own.tfstate").await.succeeds();
    assert!(state.contains("inferadb_cluster"));
    assert_plain_terraform_waits_for_flux(&laptop).await;

    let force = "flux inferadb init trial --force --with foundationdb \
                 --set 'database={redundancy: single, volume_size: 8Gi}'";
    let plan = format!("{force} && terraform -chdir={ROOT} plan -refresh=false -no-color");
    let output = laptop.run(&plan).await.output;
    assert!(
        output.contains("`FIXED_COMPONENTS` cannot change"),
        "{output}"
    );
}

/// The gateway must serve a new host before Terraform replaces the old one.
async fn assert_plain_terraform_waits_for_flux(laptop: &Laptop) {
    let plan_with = async |host: &str| {
        let init = format!("flux inferadb init trial --set apps.hello.hosts=[{host}]");
        let plan = format!("terraform -chdir={ROOT} plan -refresh=false -no-color");
        laptop.run(&format!("{init} && {plan}")).await
    };
    let refused = plan_with("b.example.com").await;
    assert!(
        refused.code == Some(1) && refused.output.contains("steps outside of Terraform"),
        "{}",
        refused.output
    );
    laptop.run("flux inferadb plan trial").await.succeeds();
    plan_with("a.example.com").await.succeeds();
}
