//! The trial, from an empty account to a passing smoke test and back.

use std::fmt::Write as _;
use std::fs;
use std::time::Duration;

use acceptance_tests::terraform::Kind;
use sandbox::ledger::Matcher;
use serde_json::Value as Json;
use stand_in::{Fault, Services};

use super::existing_flux::{self, versions};
use super::fork::Fork;
use super::hosting::{READ_TOKEN, TAG};
use super::live_cluster::LiveCluster;
use crate::page::commands;
use crate::tree::read;

const KEYS: [&str; 3] = ["foundationdb-ca", "engine", "control"];

/// Starts the stand-in for a public name, and returns the options that make the smoke test connect
/// to it.
fn start_services(fork: &Fork, name: &str) -> (Services, String) {
    let services = Services::start(name, "nyc1");
    let ca = fork.home().join(format!("{name}.crt"));
    fs::write(&ca, services.ca_certificate()).unwrap();
    let options = format!(
        "--connect-to 127.0.0.1:{} --ca-file {}",
        services.port(),
        ca.display()
    );
    (services, options)
}

/// Returns the name of the ingress load balancer, as the cluster knows it.
async fn public_name(cluster: &LiveCluster) -> String {
    cluster
        .kubectl(
            "get configmap cluster-address -n flux-system -o \
             jsonpath={.data.DNS_RECORD}.{.data.DNS_ZONE}",
        )
        .await
}

async fn stored_secrets(fork: &Fork) -> Vec<String> {
    let mut values = Vec::new();
    for key in KEYS {
        values.push(fork.secret("us-east-1", &format!("trial/{key}")).await);
    }
    values
}

/// Asserts that no secret is in the output, the arguments of a program, or a file in the clone.
async fn assert_no_secret_leaks(fork: &Fork, output: &str) {
    let mut planted = vec![READ_TOKEN.to_owned()];
    for value in stored_secrets(fork).await {
        let properties: Json = serde_json::from_str(&value).unwrap();
        let lines = properties
            .as_object()
            .unwrap()
            .values()
            .flat_map(|value| value.as_str().unwrap().lines());
        planted.extend(lines.filter(|line| line.len() > 40).map(str::to_owned));
    }
    assert!(planted.len() > 5);
    fs::write(fork.home().join("planted"), planted.join("\n")).unwrap();
    fs::write(fork.home().join("output"), output).unwrap();
    let found = fork
        .run("grep -rlF -f ~/planted . ~/arguments ~/output")
        .await;
    assert_eq!((found.code, found.output.as_str()), (Some(1), ""));
    // Plans and kubeconfigs contain the cluster's own secrets.
    let left = fork
        .run("find .inferadb -name '*.tfplan' -o -name '*.tfstate' -o -name '.tmp*'")
        .await
        .succeeds();
    assert_eq!(left, "");
}

/// Asserts that only what `destroy` lists still exists, apart from what the sandbox's inventory
/// does not include.
async fn assert_only_listed_remain(fork: &Fork, output: &str) {
    let objects = fork.sandbox.inventory().await.unwrap();
    assert!(
        objects
            .iter()
            .all(|object| !object.name.is_empty() && output.contains(&object.name)),
        "{output}\n{objects:#?}"
    );
    assert!(
        KEYS.iter()
            .all(|key| output.contains(&format!("inferadb/trial/{key}"))),
        "{output}"
    );
    assert!(output.contains("This costs $2.20 a month."), "{output}");
}

/// Keeps a transcript for the guide and the README.
fn save(fork: &Fork, name: &str, text: &str) {
    fs::write(
        format!(
            "{}/{name}-{}.ansi",
            env!("CARGO_TARGET_TMPDIR"),
            fork.kind().program()
        ),
        text,
    )
    .unwrap();
}

/// Waits for the pods that Flux does not wait for.
async fn assert_becomes_healthy(fork: &Fork) {
    let mut watch = fork.spawn("flux inferadb status trial --watch --interval 5s --timeout 2m");
    let waited = tokio::time::timeout(
        Duration::from_mins(5),
        watch.wait_for("trial-nyc1  healthy"),
    )
    .await;
    assert!(waited.is_ok(), "{}", watch.output());
}

async fn follow_the_guide(kind: Kind) {
    let mut fork = Fork::start(kind).await;
    fork.variables.remove("GIT_PASSWORD");
    let cluster = LiveCluster::start(&fork, "trial-nyc1").await;
    let (_services, smoke) = start_services(&fork, "api.example.com");
    let guide = commands(&read("docs/deploying-on-aws.md"));
    let last = guide
        .iter()
        .position(|command| command.starts_with("flux inferadb bootstrap trial"))
        .unwrap();
    assert!(
        last < 5,
        "the guide needs more than five commands: {guide:?}"
    );

    let mut transcript = String::new();
    for command in &guide[..=last] {
        let options = if *command == guide[last] {
            format!("--url https://api.example.com {smoke}")
        } else {
            String::new()
        };
        let mut session = fork
            .spawn_on_terminal(&format!("{command} {options}"))
            .await;
        if command.starts_with("flux inferadb init") {
            session.answer("AWS account [123456789012]:", "").await;
            session.answer(&format!("[{}]:", fork.git_url()), "").await;
            session
                .answer(
                    "such as ghcr.io/example:",
                    &format!("{}/example", fork.host),
                )
                .await;
            session
                .answer("allowed to reach InferaDB", "127.0.0.0/8")
                .await;
            session
                .answer("such as ops@example.com:", "ops@example.com")
                .await;
            session.answer("/engine [", TAG).await;
            session.answer("/control [", TAG).await;
            session.answer("/dashboard [", TAG).await;
        } else if *command == guide[last] {
            session.answer("Token that can only read", READ_TOKEN).await;
            session.wait_for("Apply this plan? [y/N]").await;
            assert_eq!(
                fork.writes_after(0),
                Vec::<String>::new(),
                "before the question"
            );
            session.answer(" ", "y").await;
        }
        write!(
            transcript,
            "$ {command}\r\n{}",
            session.finish().await.succeeds()
        )
        .unwrap();
    }
    save(&fork, "bootstrap", &transcript);
    for expected in [
        "costs about $",
        "database is ready",
        "apps is ready",
        "trial-nyc1 serves InferaDB",
    ] {
        assert!(transcript.contains(expected), "{expected}");
    }
    assert!(
        transcript.contains("resources. step "),
        "the provider's progress is not shown"
    );
    let images = cluster
        .kubectl("get deployments -n inferadb -o jsonpath={..image}")
        .await;
    assert!(
        images.contains(&format!("{}/example/engine:{TAG}", fork.host)),
        "{images}"
    );
    assert_eq!(fork.run("git status --porcelain").await.succeeds(), "");

    let [status, destroy] = &guide[last + 1..] else {
        panic!("the guide does not end with `status` and `destroy`: {guide:?}")
    };
    assert_becomes_healthy(&fork).await;
    let mut afterwards = format!(
        "$ {status}\r\n{}",
        fork.spawn_on_terminal(status)
            .await
            .finish()
            .await
            .succeeds()
    );
    save(&fork, "afterwards", &afterwards);
    assert_no_secret_leaks(&fork, &format!("{transcript}{afterwards}")).await;

    // A colleague's clone, without the token. The smoke test now uses the name of the load
    // balancer.
    let (services, smoke) = start_services(&fork, &public_name(&cluster).await);
    let before = (fork.sandbox.ledger().newest(), versions(&cluster).await);
    let clone = format!("git clone -q {} ~/second && cd ~/second", fork.git_url());
    let again = fork
        .run(&format!(
            "{clone} && flux inferadb bootstrap trial {smoke} --output json 2> ~/progress"
        ))
        .await
        .succeeds();
    let again: Json = serde_json::from_str(&again).unwrap();
    assert_eq!(
        (&again["plan"]["changes"], &again["smoke"][0]["passed"]),
        (&Json::Array(Vec::new()), &Json::Bool(true))
    );
    assert_eq!(fork.writes_after(before.0), Vec::<String>::new());
    assert_eq!(versions(&cluster).await, before.1);

    services.inject(Fault::WrongAudience);
    let broken = fork
        .run(&format!(
            "flux inferadb bootstrap trial --only smoke --timeout 1s {smoke}"
        ))
        .await;
    assert_eq!(broken.code, Some(1), "{}", broken.output);

    existing_flux::assert_refuses_or_repairs(&fork, &cluster).await;

    assert_eq!(
        fork.run("flux inferadb destroy trial --confirm staging")
            .await
            .code,
        Some(2)
    );
    assert_eq!(fork.writes_after(before.0), Vec::<String>::new());
    let mut session = fork.spawn_on_terminal(destroy).await;
    session.answer("Type `trial` to delete it:", "trial").await;
    let output = session.finish().await.succeeds();
    write!(afterwards, "$ {destroy}\r\n{output}").unwrap();
    save(&fork, "afterwards", &afterwards);
    assert_only_listed_remain(&fork, &output).await;
}

/// When a run is killed, together with Terraform and the provider.
enum Kill {
    /// After AWS has executed a call, and before it answers.
    AtCall(Matcher),
    AtOutput(&'static str),
}

async fn resume_after_each_kill(kind: Kind) {
    let fork = Fork::start(kind).await;
    let cluster = LiveCluster::start(&fork, "trial-nyc1").await;
    fork.init("trial", "").await;
    let (_services, smoke) = start_services(&fork, "api.example.com");
    let bootstrap =
        format!("exec flux inferadb bootstrap trial --yes --url https://api.example.com {smoke}");

    let mut first_secret = None;
    for kill in [
        Kill::AtCall(Matcher::cloud("s3", "PutBucketVersioning")),
        // Of the lock file, when the state is moved.
        Kill::AtCall(Matcher::cloud("s3", "PutObject")),
        Kill::AtCall(Matcher::cloud("secretsmanager", "CreateSecret")),
        Kill::AtCall(Matcher::cloud("ec2", "RunInstances")),
        // A role for pods: the cluster is complete.
        Kill::AtCall(
            Matcher::cloud("iam", "CreateRole").with("RoleName", "trial-nyc1-external-secrets"),
        ),
        Kill::AtOutput(": flux-operator\n"),
        Kill::AtOutput("Waiting for controllers"),
        Kill::AtOutput("Testing trial-nyc1"),
    ] {
        let mut session = fork.spawn(&bootstrap);
        let killer = session.killer();
        match kill {
            Kill::AtCall(call) => {
                fork.sandbox
                    .ledger()
                    .on_answer(call, true, move |_| async move { killer() });
            }
            Kill::AtOutput(text) => {
                session.wait_for(text).await;
                killer();
            }
        }
        let ended = session.finish().await;
        assert_eq!(
            ended.code, None,
            "the run was not killed:\n{}",
            ended.output
        );
        let stored = Some(fork.secret("us-east-1", "trial/foundationdb-ca").await)
            .filter(|value| !value.is_empty());
        assert!(
            first_secret.is_none() || first_secret == stored,
            "a secret was overwritten"
        );
        first_secret = stored;
    }
    let output = fork.run(&bootstrap).await.succeeds();
    assert!(
        output.contains("trial-nyc1 serves InferaDB") && !output.contains("Plan for"),
        "{output}"
    );
    assert_eq!(fork.sandbox.created()["RunInstances"], 2);
    assert_eq!(
        fork.sandbox.nodes().unwrap().violations(),
        Vec::<String>::new()
    );
    assert_eq!(
        cluster
            .kubectl(
                "get secrets -n flux-system -l name=flux-operator,status=pending-install -o name"
            )
            .await,
        ""
    );

    // Only the plugin dies. Terraform runs on, and the next run waits for it.
    let destroy = "exec flux inferadb destroy trial --confirm trial";
    let mut killed = fork.spawn(destroy);
    killed.wait_for("Waiting for inferadb_").await;
    killed.kill_parent();
    killed.finish().await;
    assert_only_listed_remain(&fork, &fork.run(destroy).await.succeeds()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws, terraform-provider-aws, flux-live, kubectl, kustomize, charts, schemas, helm, machinery"]
async fn the_guide_works() {
    follow_the_guide(Kind::Terraform).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs tofu, aws, terraform-provider-aws, flux-live, kubectl, kustomize, charts, schemas, helm, machinery"]
async fn resumes_after_a_kill_in_each_phase() {
    resume_after_each_kill(Kind::OpenTofu).await;
}
