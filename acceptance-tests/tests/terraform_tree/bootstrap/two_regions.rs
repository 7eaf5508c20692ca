//! An app in two regions of DigitalOcean. The benchmark `bootstrap` creates it too.

use std::time::Duration;

use sandbox::ledger::Matcher;
use terraform_driver::Kind;

use super::digitalocean::KEY_FILE;
use super::laptop::Laptop;
use super::resolver::Resolver;

pub(super) const DOMAIN: &str = "app.example.com";

impl Laptop {
    /// Returns the command that creates the clusters.
    pub(super) async fn init_two_regions(&self, resolver: &Resolver) -> String {
        let script = format!(
            "set -e
             flux inferadb init production --cloud digitalocean --components --domain {DOMAIN} \
               --set 'accepted_risks=[pages-nobody]' \
               --secret-recipients {} --allowed-client-cidrs 127.0.0.0/8 --admin-cidrs 127.0.0.0/8 {}
             flux inferadb init production --region sfo3 --region-name sfo1 {}
             flux inferadb create app hello --image ghcr.io/stefanprodan/podinfo:6.9.0 --port 9898 --host {DOMAIN}",
            self.new_age_key(KEY_FILE).await,
            self.network("nyc1", 0),
            self.network("sfo1", 1),
        );
        self.run(&script).await.succeeds();
        format!(
            "flux inferadb bootstrap production --push --yes --until infrastructure --resolver {}",
            resolver.address
        )
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws, helm, machinery, kustomize, gpg, unzip, age, sops"]
async fn no_region_waits_for_the_other_or_for_the_delegation() {
    const NEVER: &[(&str, Duration)] = &[("image", Duration::from_hours(24))];
    let laptop = Laptop::on_digitalocean(Kind::Terraform).await;
    let cloud = laptop.sandbox.digitalocean();
    cloud.configure(|it| it.creation_times = NEVER);
    let mut session = laptop.spawn(&laptop.init_two_regions(&Resolver::start()).await);
    session.wait_for("importing the image of Talos").await;
    let creation = Matcher::action("POST /v2/images");
    let ledger = laptop.sandbox.ledger();
    tokio::select! {
        both = ledger.wait_answered(&creation, 2, Duration::from_mins(10)) => drop(both.unwrap()),
        ended = session.finish() => panic!("{}", ended.output),
    }
}
