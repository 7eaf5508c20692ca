//! `smoke`, against the stand-in for the services.

use serde_json::{Value, json};
use stand_in::{Fault, Services};
use test_server::{Response, TlsServer};

use crate::workspace::{PUBLIC_NAME, Run, Workspace};

fn start(name: &str, region: &str) -> (Workspace, Services) {
    let workspace = Workspace::new();
    let services = Services::start(name, region);
    workspace.add_cluster("prod-nyc1", &[]);
    workspace.add_cluster("prod-sfo1", &[]);
    workspace.write("ca.crt", services.ca_certificate());
    (workspace, services)
}

/// Runs the test on a machine that trusts the CA in `ca.crt`.
fn smoke(workspace: &Workspace, services: &Services, arguments: &str) -> Run {
    let mut command = workspace.command(&format!(
        "smoke {arguments} --connect-to 127.0.0.1:{}",
        services.port()
    ));
    Run::of(command.env("SSL_CERT_FILE", workspace.path("ca.crt"))).hides(&services.secrets())
}

#[test]
fn passes_without_credentials_and_leaves_nothing() {
    let (workspace, services) = start(PUBLIC_NAME, "nyc1");
    let run = smoke(&workspace, &services, "prod").exits(0);
    let expected = "\
✓ tls     trusted by this machine's CAs, expires in 89d
✓ region  nyc1 answers
✓ token   control issued a token for a temporary vault
✓ write   user:alice is a viewer of document:smoke
✓ allow   user:alice is allowed
✓ deny    user:bob is denied

prod-nyc1 serves InferaDB at https://api.example.com
";
    assert_eq!(
        (run.stdout.as_str(), run.stderr.as_str()),
        (expected, "► Testing prod-nyc1\n")
    );
    let json = smoke(&workspace, &services, "prod nyc1 --output json")
        .exits(0)
        .json();
    assert!(
        json["passed"] == true
            && json["checks"][5]["name"] == "deny"
            && json["cleanupError"].is_null(),
        "{json}"
    );
    assert_eq!((services.records(), services.allowed_checks()), (0, 2));
}

#[test]
fn names_the_check_and_the_next_step_of_each_fault() {
    let (workspace, services) = start(PUBLIC_NAME, "nyc1");
    for (fault, check, detail, next_step) in [
        (
            Fault::WrongAudience,
            "write",
            "answered 503: Unable to verify vault",
            "CONTROL_API_AUDIENCE",
        ),
        (
            Fault::ForbiddenAddress,
            "token",
            "answered 403: RBAC: access denied",
            "allowed_client_cidrs",
        ),
        (
            Fault::EngineDown,
            "region",
            "GET /healthz answered 503",
            "flux inferadb status prod",
        ),
        (
            Fault::ControlDown,
            "token",
            "answered 503: no healthy upstream",
            "flux inferadb status prod",
        ),
        (
            Fault::LostWrites,
            "allow",
            "answered 500: Type not found",
            "engine logs",
        ),
        (
            Fault::AllowsEverything,
            "deny",
            "allowed user:bob",
            "Roll back",
        ),
        (
            Fault::EchoesCredentials,
            "write",
            "Bearer [redacted]",
            "engine logs",
        ),
    ] {
        services.inject(fault);
        smoke(&workspace, &services, "prod nyc1")
            .exits(1)
            .says(&format!("✗ {check}"))
            .says(detail)
            .says(next_step);
        let json = smoke(&workspace, &services, "prod nyc1 -o json")
            .exits(1)
            .json();
        let last = json["checks"].as_array().unwrap().last().unwrap();
        assert!(
            json["passed"] == false && last["name"] == check && last["passed"] == false,
            "{json}"
        );
        assert_eq!(services.records(), 0, "{fault:?}");
    }
}

#[test]
fn known_bugs_fail_unless_the_file_accepts_each() {
    let workspace = Workspace::new();
    workspace.add_local_release();
    let init = "init dev --no-lock --image-repository ghcr.io/example";
    workspace.run(init).exits(0);
    let services = Services::start("api.localhost", "local");
    workspace.write("ca.crt", services.ca_certificate());
    let smoke = |options: &str| {
        let url = format!("https://api.localhost:{}", services.port());
        workspace.run(&format!("smoke dev --ca-file ca.crt --url {url} {options}"))
    };
    smoke("--known-bugs")
        .exits(0)
        .says("allows 200 of the 200 viewers");

    services.inject(Fault::ReadsFirstBatch);
    smoke("").exits(0);
    let run = smoke("--known-bugs").exits(1);
    insta::assert_snapshot!(run.stdout.replace(&services.port().to_string(), "PORT"));
    for (accepted, code) in [
        ("denies-granted-access", 1),
        ("denies-granted-access,allows-revoked-access", 0),
    ] {
        workspace
            .run(&format!("{init} --set accepted_bugs=[{accepted}]"))
            .exits(0);
        smoke("--known-bugs")
            .exits(code)
            .says("accepted, although the engine allows 59 of");
    }
    assert_eq!(services.records(), 0);
}

#[test]
fn fails_if_another_region_answers() {
    let (workspace, services) = start(PUBLIC_NAME, "sfo1");
    smoke(&workspace, &services, "prod nyc1")
        .exits(1)
        .says("sfo1 answers instead of nyc1")
        .says("which region is active");
    let (workspace, services) = start(PUBLIC_NAME, "nyc1");
    smoke(&workspace, &services, "prod sfo1")
        .exits(1)
        .says("A standby serves no requests");
    assert_eq!(services.secrets(), [] as [String; 0]);
}

#[test]
fn sends_nothing_to_a_server_that_it_cannot_trust() {
    let (workspace, services) = start("other.example.com", "nyc1");
    smoke(&workspace, &services, "prod nyc1")
        .exits(1)
        .says("✗ tls")
        .says("not valid for name");
    assert_eq!(services.secrets(), [] as [String; 0]);

    let (workspace, services) = start(PUBLIC_NAME, "nyc1");
    workspace.write(
        "other.crt",
        Services::start(PUBLIC_NAME, "nyc1").ca_certificate(),
    );
    smoke(&workspace, &services, "prod nyc1 --ca-file other.crt")
        .exits(1)
        .says("✗ tls")
        .says("The test trusts `other.crt`");
    workspace
        .run("smoke prod nyc1 --url http://api.example.com")
        .exits(2)
        .says("without TLS");
    workspace
        .run("smoke prod nyc1 --url http://localhost --connect-to 192.0.2.1")
        .exits(2)
        .says("without TLS");
    assert_eq!(services.secrets(), [] as [String; 0]);
}

#[test]
fn reaches_dev_on_this_machine() {
    let (workspace, services) = start("api.localhost", "local");
    workspace.add_docker_cluster();
    workspace
        .run(&format!(
            "smoke dev --ca-file ca.crt --url https://api.localhost:{}",
            services.port()
        ))
        .exits(0);
    smoke(&workspace, &services, "dev")
        .exits(0)
        .says("at https://api.localhost:8443");
}

#[test]
fn lists_the_choices_for_an_unknown_environment_or_region() {
    let (workspace, _services) = start(PUBLIC_NAME, "nyc1");
    workspace
        .run("smoke prod-nyc1")
        .exits(2)
        .says("`prod-nyc1` is a cluster. Commands take ENV or ENV REGION, here `prod nyc1`.");
    for command in ["smoke", "status", "backup now"] {
        workspace
            .run(&format!("{command} prod lon1"))
            .exits(2)
            .says("prod has no cluster in `lon1`. Use nyc1 or sfo1");
    }
}

#[test]
fn each_app_must_answer_its_health_path() {
    let gateway = TlsServer::start("*.example.com", |request| {
        Response::empty(match request.path.as_str() {
            "/healthz/shop" | "/healthz/wiki" | "/shop" => 200,
            "/healthz/blog" => 503,
            _ => 404,
        })
    });
    let workspace = Workspace::new();
    workspace.write("ca.crt", &gateway.ca_certificate);
    let smoke = |hosts: Value| {
        let app = |(name, hosts)| {
            let health = format!("/{name}");
            (
                name,
                json!({ "hosts": hosts, "database": false, "health": health }),
            )
        };
        let apps = hosts.as_object().unwrap().iter().map(app).collect();
        workspace.add_cluster("prod-nyc1", &[("inferadb", Value::Null), ("apps", apps)]);
        let mut command =
            workspace.command(&format!("smoke prod nyc1 --connect-to {}", gateway.address));
        Run::of(command.env("SSL_CERT_FILE", workspace.path("ca.crt")))
    };
    let run =
        smoke(json!({ "blog": ["blog.example.com"], "shop": ["shop.example.com", "example.com"] }));
    insta::assert_snapshot!(
        run.exits(1)
            .stdout
            .replace(&gateway.address.port().to_string(), "PORT")
    );
    let run = smoke(json!({ "shop": ["*.example.com"] })).exits(0);
    assert!(
        run.stdout.ends_with("prod-nyc1 serves your apps\n"),
        "{}",
        run.stdout
    );
    let run = smoke(json!({ "wiki": ["wiki.example.com"] })).exits(1);
    let wrong_route = "the pods are healthy, but https://wiki.example.com/wiki answers 404";
    assert!(run.stdout.contains(wrong_route), "{}", run.stdout);
    assert!(
        smoke(json!({}))
            .exits(0)
            .stdout
            .contains("nothing was tested")
    );
}
