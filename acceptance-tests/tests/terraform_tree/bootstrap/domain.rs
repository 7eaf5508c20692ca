//! Staging: with a domain, a second region for secrets, and buckets with data.

use std::net::{SocketAddr, UdpSocket};
use std::sync::{Arc, Mutex};

use acceptance_tests::terraform::Kind;
use simple_dns::rdata::{NS, RData};
use simple_dns::{CLASS, Name, Packet, RCODE, ResourceRecord};

use super::fork::Fork;

/// A DNS server that gives the same name servers for every domain.
pub(super) struct Resolver {
    pub(super) address: SocketAddr,
    servers: Arc<Mutex<Vec<String>>>,
}

impl Resolver {
    pub(super) fn start() -> Self {
        let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
        let resolver = Self {
            address: socket.local_addr().unwrap(),
            servers: Arc::default(),
        };
        let servers = Arc::clone(&resolver.servers);
        std::thread::spawn(move || {
            let mut buffer = [0; 512];
            while let Ok((length, client)) = socket.recv_from(&mut buffer) {
                let servers = servers.lock().unwrap().clone();
                let mut reply = Packet::parse(&buffer[..length]).unwrap().into_reply();
                let domain = reply.questions[0].qname.clone();
                let record = |server| {
                    ResourceRecord::new(
                        domain.clone(),
                        CLASS::IN,
                        60,
                        RData::NS(NS(Name::new_unchecked(server))),
                    )
                };
                reply.answers = servers
                    .iter()
                    .map(|server| record(server.as_str()))
                    .collect();
                if servers.is_empty() {
                    *reply.rcode_mut() = RCODE::NameError;
                }
                socket
                    .send_to(&reply.build_bytes_vec_compressed().unwrap(), client)
                    .unwrap();
            }
        });
        resolver
    }

    pub(super) fn delegate(&self, servers: &[&str]) {
        *self.servers.lock().unwrap() = servers.iter().map(|server| (*server).to_owned()).collect();
    }
}

/// Flux' part is the same as in the trial.
async fn create_and_destroy_staging(kind: Kind, cloud: &str) {
    let mut fork = Fork::start(kind).await;
    let resolver = Resolver::start();
    for name in [
        "CONTROL_SMTP_HOST",
        "CONTROL_SMTP_USERNAME",
        "CONTROL_SMTP_PASSWORD",
        "TAILSCALE_ROUTER_AUTH_KEY",
    ] {
        fork.variables
            .insert(format!("INFERADB_SECRET_{name}"), format!("planted-{name}"));
    }
    let mut options = "--domain staging.example.com --admin-cidrs 127.0.0.0/8".to_owned();
    fork.replace(
        "terraform/environments/staging/regions.tf",
        "nyc1/aws",
        &format!("nyc1/{cloud}"),
    );
    if cloud == "gcp" {
        fork.add_provider("google").await;
        options += " --gcp-project inferadb-sandbox";
        crate::tree::copy(
            &fork.path("terraform/regions/sfo1/gcp"),
            &fork.path("terraform/regions/nyc1/gcp"),
        );
        for (old, new) in [
            ("sfo1", "nyc1"),
            ("us-west1", "us-east4"),
            ("us-east-1", "REPLICA"),
            ("us-west-2", "us-east-1"),
            ("REPLICA", "us-west-2"),
        ] {
            fork.replace("terraform/regions/nyc1/gcp/variables.tf", old, new);
        }
    } else if cloud == "digitalocean" {
        fork.variables.insert(
            "TF_VAR_digitalocean_controller_token".to_owned(),
            "dop_v1_planted".to_owned(),
        );
    }
    fork.init("staging", &options).await;
    let mut session = fork.spawn(&format!(
        "flux inferadb bootstrap staging --yes --until infrastructure --resolver {}",
        resolver.address
    ));
    session
        .wait_for("staging.example.com is not delegated")
        .await;
    assert!(
        !fork.sandbox.created().contains_key("CreateVpc"),
        "something costs money while the user delegates the domain"
    );
    let output = session.output();
    let servers = output
        .split_once("NS records of staging.example.com to: ")
        .unwrap()
        .1
        .lines()
        .next()
        .unwrap();
    resolver.delegate(&servers.split(' ').collect::<Vec<_>>());
    assert!(!session.finish().await.succeeds().contains("planted"));
    let control = fork.secret("us-east-1", "staging/control").await;
    assert!(control.contains("planted-CONTROL_SMTP_PASSWORD"));
    assert!(
        fork.secret("us-west-2", "staging/control").await == control,
        "the region of the drill has no copy"
    );

    // What `init` has generated is what Terraform derives, apart from the sandbox's S3 endpoint.
    let output = format!(
        "{} -chdir=terraform/environments/staging output -json cluster_settings",
        fork.kind().program()
    );
    let settings: serde_json::Value =
        serde_json::from_str(&fork.run(&output).await.succeeds()).unwrap();
    let generated = crate::settings::read(&fork.path(""), "staging-nyc1");
    crate::settings::assert_same(&settings["nyc1"], generated.clone());
    for key in [
        "ACCOUNT_ID",
        "DNS_ZONE",
        "FDB_BACKUP_BUCKET",
        "ALLOWED_CLIENT_CIDRS",
        "IMAGE_REPOSITORY",
    ] {
        assert_eq!(settings["nyc1"][key], generated[key], "{key}");
    }

    assert_eq!(generated["PROVIDER_TYPE"], cloud);
    fork.run("flux inferadb kubeconfig staging-nyc1")
        .await
        .succeeds();

    let python = sandbox::python::interpreter().await.unwrap();
    let backup = format!(
        "import boto3; boto3.client('s3').put_object(Bucket='{}', Key='backup', Body=b'x')",
        generated["FDB_BACKUP_BUCKET"]
    );
    fork.run(&format!("{} -c \"{backup}\"", python.display()))
        .await
        .succeeds();
    let output = fork
        .run("flux inferadb destroy staging --confirm staging")
        .await
        .succeeds();
    assert!(output.contains("--delete-backups"), "{output}");
    let read = backup
        .replace("put_object", "get_object")
        .replace(", Body=b'x'", "");
    fork.run(&format!("{} -c \"{read}\"", python.display()))
        .await
        .succeeds();
    let output = fork
        .run("flux inferadb destroy staging --confirm staging --delete-backups")
        .await
        .succeeds();
    let mut objects = fork.sandbox.inventory().await.unwrap();
    // DigitalOcean keeps the names of the user's tags, because other objects may use them.
    objects.retain(|object| object.name != "project:inferadb");
    let is_listed = |object: &sandbox::Object| {
        !object.name.is_empty() && output.contains(object.name.trim_end_matches('.'))
    };
    assert!(objects.iter().all(is_listed), "{output}\n{objects:#?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, terraform-provider-aws, helm, machinery"]
async fn staging_waits_for_its_delegation() {
    create_and_destroy_staging(Kind::Terraform, "aws").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, terraform-provider-aws, helm, machinery"]
async fn staging_on_digitalocean() {
    create_and_destroy_staging(Kind::Terraform, "digitalocean").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, terraform-provider-aws, gcp, terraform-provider-google, helm, machinery"]
async fn staging_on_google() {
    create_and_destroy_staging(Kind::Terraform, "gcp").await;
}
