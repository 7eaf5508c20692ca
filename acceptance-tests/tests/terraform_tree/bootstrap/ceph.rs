//! A trial whose Spaces is real Ceph.

use sandbox::ledger::Matcher;
use terraform_driver::Kind;
use test_support::ceph::{self, Ceph};

use super::digitalocean::KEY_FILE;
use super::guide::section;
use super::laptop::Laptop;

const ROOT: &str = "terraform/environments/trial/nyc1";

/// Returns the body of the answer to a request.
async fn ask(laptop: &Laptop, ceph: &Ceph, method: &str, path: &str) -> String {
    let curl = format!(
        "curl -fsS -X {method} --aws-sigv4 aws:amz:nyc3:s3 -u {}:{} \
         -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' {}/{path}",
        ceph::KEY_ID,
        ceph::SECRET,
        ceph.url
    );
    laptop.run(&curl).await.succeeds()
}

fn elements<'a>(xml: &'a str, name: &str) -> Vec<&'a str> {
    let parts = xml.split('<');
    let start = format!("{name}>");
    parts.filter_map(|it| it.strip_prefix(&start)).collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs ceph, terraform, aws, kustomize, helm, machinery, gpg, unzip, age, sops"]
async fn states_are_locked_and_can_be_recovered() {
    let ceph = Ceph::start();
    let mut laptop = Laptop::on_digitalocean(Kind::Terraform).await;
    for (name, value) in [
        ("SPACES_ENDPOINT_URL", ceph.url.as_str()),
        ("SPACES_ACCESS_KEY_ID", ceph::KEY_ID),
        ("SPACES_SECRET_ACCESS_KEY", ceph::SECRET),
    ] {
        laptop.variables.insert(name.to_owned(), value.to_owned());
    }
    let init = format!(
        "flux inferadb init trial --cloud digitalocean --components --secret-recipients {} \
         --allowed-client-cidrs 127.0.0.0/8 --admin-cidrs 127.0.0.0/8 {}",
        laptop.new_age_key(KEY_FILE).await,
        laptop.network("nyc1", 0)
    );
    laptop.run(&init).await.succeeds();

    // The first apply waits for this answer while a second clone tries the same.
    let (reached, is_reached) = tokio::sync::oneshot::channel();
    let (release, is_released) = tokio::sync::oneshot::channel::<()>();
    let call = Matcher::cloud("digitalocean", "POST /v2/vpcs");
    laptop.sandbox.ledger().on_answer(call, false, |_| async {
        reached.send(()).unwrap();
        is_released.await.unwrap();
    });
    let bootstrap = "flux inferadb bootstrap trial --push --yes --until infrastructure";
    let mut first = laptop.spawn(bootstrap);
    let second = async {
        is_reached.await.unwrap();
        let url = laptop.git_url();
        let script = format!("git clone -q {url} ~/second && cd ~/second && {bootstrap}");
        let output = laptop.run(&script).await.output;
        for expected in [
            "is locked by",
            "costs up to $0.14 an hour",
            "inferadb destroy trial",
        ] {
            assert!(output.contains(expected), "{expected}: {output}");
        }
        release.send(()).unwrap();
    };
    tokio::select! {
        ended = first.finish() => panic!("the first apply has ended early: {}", ended.output),
        () = second => first.finish().await.succeeds(),
    };

    let buckets = ask(&laptop, &ceph, "GET", "").await;
    let mut names = elements(&buckets, "Name").into_iter();
    let bucket = names.find(|it| it.starts_with("inferadb-states-")).unwrap();
    let state = format!("{bucket}/regions/nyc1/terraform.tfstate");
    ask(&laptop, &ceph, "DELETE", &state).await;
    let objects = ask(&laptop, &ceph, "GET", bucket).await;
    let newest = elements(&objects, "Key").pop().unwrap();
    let copy = ask(&laptop, &ceph, "GET", &format!("{bucket}/{newest}")).await;
    laptop.write(&format!("{ROOT}/earlier.tfstate"), &copy);
    // This shell has the key, so the guide skips its first command.
    let restore = section("reference/homes.md", "Restore an earlier state")[1..].join(" && ");
    let script = format!("cd {ROOT} && unset AWS_PROFILE && {restore}");
    laptop.run(&script).await.succeeds();
    let plan = "flux inferadb plan trial --exit-code";
    laptop.run(plan).await.succeeds();

    let destroy = "flux inferadb destroy trial --confirm trial";
    laptop.run(destroy).await.succeeds();
    assert!(laptop.names_of("droplet").is_empty());
    let buckets = ask(&laptop, &ceph, "GET", "").await;
    assert_eq!(elements(&buckets, "Name"), [bucket]);
}
