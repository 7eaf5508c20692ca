//! The trial, from an empty account to a passing smoke test and back.

use std::fmt::Write as _;
use std::fs;
use std::time::Duration;

use sandbox::ledger::Matcher;
use serde_json::Value as Json;
use stand_in::Fault;
use terraform_driver::Kind;

use super::existing_flux::{self, versions};
use super::guide::commands;
use super::hosting::{READ_TOKEN, TAG};
use super::laptop::Laptop;
use super::live_cluster::LiveCluster;
use super::runbooks::assert_can_judge_a_lost_zone;
use super::running::{Running, start_services};
use crate::tree::read;

const KEYS: [&str; 3] = ["foundationdb-ca", "engine", "control"];

/// Returns the name of the ingress load balancer, as the cluster knows it.
async fn public_name(cluster: &LiveCluster) -> String {
    cluster
        .kubectl(
            "get configmap cluster-address -n flux-system -o \
             jsonpath={.data.DNS_RECORD}.{.data.DNS_ZONE}",
        )
        .await
}

async fn stored_secrets(laptop: &Laptop) -> Vec<String> {
    let mut values = Vec::new();
    for key in KEYS {
        values.push(laptop.secret("eu-central-1", &format!("qa/{key}")).await);
    }
    values
}

/// Asserts that no secret is in the output, the arguments of a program, or a file in the clone.
async fn assert_no_secret_leaks(laptop: &Laptop, output: &str) {
    let mut planted = vec![READ_TOKEN.to_owned()];
    for value in stored_secrets(laptop).await {
        let properties: Json = serde_json::from_str(&value).unwrap();
        let lines = properties
            .as_object()
            .unwrap()
            .values()
            .flat_map(|value| value.as_str().unwrap().lines());
        planted.extend(lines.filter(|line| line.len() > 40).map(str::to_owned));
    }
    assert!(planted.len() > 5);
    fs::write(laptop.home().join("planted"), planted.join("\n")).unwrap();
    fs::write(laptop.home().join("output"), output).unwrap();
    let found = laptop
        .run("grep -rlF -f ~/planted . ~/arguments ~/output")
        .await;
    assert_eq!((found.code, found.output.as_str()), (Some(1), ""));
    // Plans and kubeconfigs contain the cluster's own secrets.
    let left = laptop
        .run("find .inferadb -name '*.tfplan' -o -name '*.tfstate' -o -name '.tmp*'")
        .await
        .succeeds();
    assert_eq!(left, "");
}

/// Asserts that only what `destroy` lists still exists, apart from what the sandbox's inventory
/// does not include.
async fn assert_only_listed_remain(laptop: &Laptop, output: &str) {
    let objects = laptop.sandbox.inventory().await.unwrap();
    assert!(
        objects
            .iter()
            .all(|object| !object.name.is_empty() && output.contains(&object.name)),
        "{output}\n{objects:#?}"
    );
    assert!(
        KEYS.iter()
            .all(|key| output.contains(&format!("inferadb/qa/{key}"))),
        "{output}"
    );
    assert!(output.contains("This costs $2.20 a month."), "{output}");
}

/// Keeps a transcript for the guide and the README.
fn save(laptop: &Laptop, name: &str, text: &str) {
    fs::write(
        format!(
            "{}/{name}-{}.ansi",
            env!("CARGO_TARGET_TMPDIR"),
            laptop.kind().program()
        ),
        text,
    )
    .unwrap();
}

/// Waits for the pods that Flux does not wait for.
async fn assert_becomes_healthy(laptop: &Laptop) {
    let mut watch = laptop.spawn("flux inferadb status qa --watch --interval 5s --timeout 2m");
    let waited =
        tokio::time::timeout(Duration::from_mins(5), watch.wait_for("qa-fra1  healthy")).await;
    assert!(waited.is_ok(), "{}", watch.output());
}

async fn answer_init(laptop: &Laptop, command: &str) -> String {
    let mut session = laptop
        .spawn_on_terminal(&format!(
            "{command} {} {}",
            laptop.network("fra1", 0),
            laptop.agent()
        ))
        .await;
    for (question, answer) in [
        ("[123456789012]:", ""),
        (&format!("[{}]:", laptop.git_url()), ""),
        (
            "such as ghcr.io/example:",
            &format!("{}/example", laptop.host),
        ),
        ("allowed to reach", "127.0.0.0/8"),
        ("such as ops@example.com:", "ops@example.com"),
        ("Kubernetes and Talos APIs", "127.0.0.0/8"),
        ("/engine [", TAG),
        ("/control [", TAG),
        ("/dashboard [", TAG),
    ] {
        session.answer(question, answer).await;
    }
    session.finish().await.succeeds()
}

async fn follow_the_guide(kind: Kind) {
    // The installation is the first of the four commands.
    let mut laptop = Laptop::in_empty_folder(kind).await;
    laptop.variables.remove("GIT_PASSWORD");
    let guide = commands(&read("docs/deploy/inferadb-on-aws.md"));
    let [clone, init, bootstrap, status, destroy] = &guide[..] else {
        panic!("the guide has other commands: {guide:?}")
    };
    laptop
        .run(&clone.replace("https://github.com/example/deploy.git", &laptop.git_url()))
        .await
        .succeeds();
    let mut transcript = format!("$ {init}\r\n{}", answer_init(&laptop, init).await);
    let Running {
        laptop,
        cluster,
        smoke,
        ..
    } = &Running::around(laptop).await;

    let mut session = laptop
        .spawn_on_terminal(&format!("{bootstrap} {smoke}"))
        .await;
    session.answer("Token that can only read", READ_TOKEN).await;
    session.wait_for("Apply this plan? [y/N]").await;
    assert_eq!(
        laptop.writes_after(0),
        Vec::<String>::new(),
        "before the question"
    );
    assert_eq!(laptop.run("git ls-remote origin").await.succeeds(), "");
    session.answer(" ", "y").await;
    write!(
        transcript,
        "$ {bootstrap}\r\n{}",
        session.finish().await.succeeds()
    )
    .unwrap();
    save(laptop, "bootstrap", &transcript);
    for expected in [
        "costs about $",
        "database is ready",
        "apps is ready",
        "qa-fra1 serves InferaDB",
    ] {
        assert!(transcript.contains(expected), "{expected}");
    }
    assert!(
        transcript.contains("resources. fra1/qa-fra1: step "),
        "the provider's progress is not shown"
    );
    let images = cluster
        .kubectl("get deployments -n inferadb -o jsonpath={..image}")
        .await;
    assert!(
        images.contains(&format!("{}/example/engine:{TAG}", laptop.host)),
        "{images}"
    );
    assert_eq!(laptop.run("git status --porcelain").await.succeeds(), "");

    let files = laptop.run("git ls-files").await.succeeds();
    assert!(files.lines().count() <= 30, "{files}");

    assert_becomes_healthy(laptop).await;
    let mut afterwards = format!(
        "$ {status}\r\n{}",
        laptop
            .spawn_on_terminal(status)
            .await
            .finish()
            .await
            .succeeds()
    );
    save(laptop, "afterwards", &afterwards);
    assert_no_secret_leaks(laptop, &format!("{transcript}{afterwards}")).await;

    let aws = laptop.sandbox.aws();
    aws.set_unavailable_zone(Some("eu-central-1c"));
    assert_can_judge_a_lost_zone(laptop, ("qa", "fra1"), smoke).await;
    aws.set_unavailable_zone(None);

    // A colleague's clone, without the token. The smoke test now uses the name of the load
    // balancer.
    let (services, smoke) = start_services(laptop, &public_name(cluster).await, "fra1");
    let before = (laptop.sandbox.ledger().newest(), versions(cluster).await);
    let clone = format!("git clone -q {} ~/second && cd ~/second", laptop.git_url());
    let again = laptop
        .run(&format!(
            "{clone} && flux inferadb bootstrap qa {smoke} --output json 2> ~/progress"
        ))
        .await
        .succeeds();
    let again: Json = serde_json::from_str(&again).unwrap();
    assert_eq!(
        (&again["plan"]["changes"], &again["smoke"][0]["passed"]),
        (&Json::Array(Vec::new()), &Json::Bool(true))
    );
    assert_eq!(laptop.writes_after(before.0), Vec::<String>::new());
    assert_eq!(versions(cluster).await, before.1);

    services.inject(Fault::WrongAudience);
    let broken = laptop
        .run(&format!(
            "flux inferadb bootstrap qa --only smoke --timeout 1s {smoke}"
        ))
        .await;
    assert_eq!(broken.code, Some(1), "{}", broken.output);

    existing_flux::assert_refuses_or_repairs(laptop, cluster).await;

    assert_eq!(
        laptop
            .run("flux inferadb destroy qa --confirm staging")
            .await
            .code,
        Some(2)
    );
    assert_eq!(laptop.writes_after(before.0), Vec::<String>::new());
    let mut session = laptop.spawn_on_terminal(destroy).await;
    session.answer("Type `qa` to delete it:", "qa").await;
    let output = session.finish().await.succeeds();
    write!(afterwards, "$ {destroy}\r\n{output}").unwrap();
    save(laptop, "afterwards", &afterwards);
    assert_only_listed_remain(laptop, &output).await;
}

/// When a run is killed, together with Terraform and the provider.
enum Kill {
    /// After AWS has executed a call, and before it answers.
    AtCall(Matcher),
    AtOutput(&'static str),
}

async fn resume_after_each_kill(kind: Kind) {
    let Running {
        laptop,
        cluster,
        smoke,
        ..
    } = &Running::before_bootstrap(kind).await;
    let bootstrap = format!("exec flux inferadb bootstrap qa --yes {smoke}");

    let mut first_secret = None;
    for kill in [
        Kill::AtCall(Matcher::cloud("s3", "PutBucketVersioning")),
        // Of the lock file, when the state is moved.
        Kill::AtCall(Matcher::cloud("s3", "PutObject")),
        Kill::AtCall(Matcher::cloud("secretsmanager", "CreateSecret")),
        Kill::AtCall(Matcher::cloud("ec2", "RunInstances")),
        // A role for pods: the cluster is complete.
        Kill::AtCall(
            Matcher::cloud("iam", "CreateRole").with("RoleName", "qa-fra1-external-secrets"),
        ),
        Kill::AtOutput(": flux-operator\n"),
        Kill::AtOutput("Waiting for controllers"),
        Kill::AtOutput("Testing qa-fra1"),
    ] {
        let mut session = laptop.spawn(&bootstrap);
        let killer = session.killer();
        match kill {
            Kill::AtCall(call) => {
                laptop
                    .sandbox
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
        let stored = Some(laptop.secret("eu-central-1", "qa/foundationdb-ca").await)
            .filter(|value| !value.is_empty());
        assert!(
            first_secret.is_none() || first_secret == stored,
            "a secret was overwritten"
        );
        first_secret = stored;
    }
    let output = laptop.run(&bootstrap).await.succeeds();
    assert!(
        output.contains("qa-fra1 serves InferaDB") && !output.contains("Plan for"),
        "{output}"
    );
    assert_eq!(laptop.sandbox.created()["RunInstances"], 2);
    assert_eq!(
        laptop.sandbox.nodes().unwrap().violations(),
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
    let destroy = "exec flux inferadb destroy qa --confirm qa";
    let mut killed = laptop.spawn(destroy);
    killed.wait_for("Waiting for inferadb_").await;
    killed.kill_parent();
    killed.finish().await;
    assert_only_listed_remain(laptop, &laptop.run(destroy).await.succeeds()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws, terraform-provider-aws, flux-live, kubectl, kustomize, charts, schemas, helm, machinery, gpg, unzip"]
async fn the_guide_works() {
    follow_the_guide(Kind::Terraform).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs tofu, aws, terraform-provider-aws, flux-live, kubectl, kustomize, charts, schemas, helm, machinery, gpg, unzip"]
async fn resumes_after_a_kill_in_each_phase() {
    resume_after_each_kill(Kind::OpenTofu).await;
}
