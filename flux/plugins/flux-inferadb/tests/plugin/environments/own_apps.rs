//! Follows `docs/operate/own-apps.md`, and the production of `docs/deploy/your-app.md`.

use serde_json::{Value, json};
use test_support::repository;

use super::user::User;

/// Writes the guide's files and runs its commands. Returns the output of the last one.
fn follow_guide(user: &User) -> String {
    let guide = std::fs::read_to_string(repository().join("docs/operate/own-apps.md")).unwrap();
    let mut output = String::new();
    for block in guide.split("```").skip(1).step_by(2) {
        let indent = block.rsplit('\n').next().unwrap();
        let block = block.replace(&format!("\n{indent}"), "\n");
        if let Some(file) = block.strip_prefix("yaml\n# ") {
            let (path, content) = file.split_once('\n').unwrap();
            user.repo.write(path, content);
        }
        let commands = block.strip_prefix("console\n").unwrap_or_default();
        for command in commands.replace("\\\n", "").lines() {
            let command = command
                .strip_prefix("$ flux inferadb ")
                .unwrap()
                .replace('\'', "");
            match command.strip_prefix("init ") {
                Some(arguments) => output = user.init(arguments),
                None => output = user.succeeds(&command),
            }
        }
    }
    output
}

const CREATE: &str = "create app shop --image nginxinc/nginx-unprivileged:1.29 --port 8080";

/// What a first app usually looks like.
const WEB: &str = include_str!("first-app.yaml");

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn the_guide_adds_an_app_beside_inferadb() {
    let user = User::with("staging");
    user.init("qa --private-registry");
    let diff = follow_guide(&user);
    assert!(diff.contains("changed: ResourceQuota"), "{diff}");
    // Only if the policies of both sides allow it.
    let is_connection = |line: &str| {
        ["envoy-gateway-system/", "pods in shop", "9898"]
            .iter()
            .all(|part| line.contains(part))
    };
    assert!(diff.lines().any(is_connection), "{diff}");
    // It is merged, but not applied.
    assert!(
        !json!(user.objects("qa-fra1").0)
            .to_string()
            .contains("shop")
    );

    user.deploy();
    user.validates();
    let objects = user.objects("qa-fra1");
    let listeners = objects.get("Gateway", "public")["spec"]["listeners"].as_array();
    for listener in listeners.unwrap() {
        let is_own = ["example.com", "www.example.com"]
            .iter()
            .any(|it| listener["hostname"] == *it);
        assert_eq!(
            listener["allowedRoutes"].to_string().contains("shop"),
            is_own,
            "{listener}"
        );
    }
    // A browser would reuse its connection for another name of the same certificate.
    for host in ["example.com", "www.example.com"] {
        let certificate = &objects.get("Certificate", host)["spec"];
        assert_eq!(certificate["dnsNames"], json!([host]));
        assert_eq!(certificate["issuerRef"]["name"], "letsencrypt-production");
        let mut listeners = listeners.into_iter().flatten();
        let listener = listeners.find(|it| it["hostname"] == host).unwrap();
        assert_eq!(
            listener["tls"]["certificateRefs"][0]["name"],
            certificate["secretName"]
        );
    }
    let parents = objects.get("HTTPRoute", "health-shop")["spec"]["parentRefs"].as_array();
    let sections: Vec<_> = parents
        .unwrap()
        .iter()
        .map(|it| &it["sectionName"])
        .collect();
    assert_eq!(sections, ["example.com", "www.example.com", "health-check"]);
    let solver = &objects.get("ClusterIssuer", "letsencrypt-production")["spec"]["acme"]["solvers"];
    assert!(solver[0]["dns01"]["route53"].is_object(), "{solver}");
    let root = user.read("terraform/environments/qa/fra1/main.tf");
    for text in [r#""api""#, r#""@""#, r#""www""#, r#""/healthz/shop""#] {
        assert!(root.contains(text), "{text}: {root}");
    }
    let store = &objects.get("ClusterSecretStore", "apps-shop")["spec"];
    assert_eq!(store["provider"]["aws"]["prefix"], "inferadb/qa/apps/shop/");
    assert_eq!(store["conditions"], json!([{"namespaces": ["shop"]}]));
    assert!(
        !objects
            .get("ClusterSecretStore", "qa")
            .to_string()
            .contains("shop")
    );
    let is_pull_secret =
        |it: &&Value| it["kind"] == "Secret" && it["metadata"]["name"] == "registry";
    let pull_secrets = objects.0.iter().filter(is_pull_secret);
    let namespaces: Vec<_> = pull_secrets
        .map(|it| &it["metadata"]["namespace"])
        .collect();
    assert_eq!(namespaces, ["billing", "shop"]);
    let labels = &objects.get("Namespace", "shop")["metadata"]["labels"];
    assert_eq!(labels["pod-security.kubernetes.io/enforce"], "baseline");
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn a_new_app_runs_on_docker_without_any_component() {
    let user = User::new();
    let release = user.release();
    let next = user.init(&format!(
        "qa --profile dev --set release={release} --components"
    ));
    assert!(next.contains("create app"), "{next}");
    user.succeeds(&format!("{CREATE} --host shop.localhost"));
    user.validates();
    let objects = user.objects("qa-local");
    let issuer = &objects.get("Certificate", "shop.localhost")["spec"]["issuerRef"]["name"];
    assert!(objects.get("ClusterIssuer", issuer.as_str().unwrap())["spec"]["ca"].is_object());
    let pod = &objects.get("Deployment", "shop")["spec"]["template"]["spec"];
    assert_eq!(
        pod["containers"][0]["image"],
        "docker.io/nginxinc/nginx-unprivileged:1.29"
    );
    user.init("qa --set apps.shop.cluster_admin=true");
    user.validates();
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn validate_says_why_an_app_would_not_run_or_get_no_requests() {
    let user = User::new();
    let app = r#"--set apps.shop={"hosts":["shop.example.com"],"service":"web"}"#;
    user.init_for_apps(
        "production",
        "digitalocean",
        &format!("--no-inferadb {app}"),
    );
    user.repo.remove("apps/qa/shop/kustomization.yaml");
    let findings = |text: &str| {
        user.repo.write("apps/qa/shop/web.yaml", text);
        user.validate().out
    };
    insta::assert_snapshot!(findings(WEB));
    let objects = user.objects("qa-fra1");
    assert!(objects.get("HelmRelease", "flagger")["spec"]["values"]["namespace"].is_null());

    let policy = "---\napiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: { name: web }\n\
                  spec: { podSelector: {}, ingress: [{ ports: [{ port: 81 }] }] }\n";
    let cors = "---\napiVersion: gateway.envoyproxy.io/v1alpha1\nkind: SecurityPolicy\n\
                metadata: { name: web }\nspec: { cors: {}, targetRefs: [{ group: \
                gateway.networking.k8s.io, kind: HTTPRoute, name: web }] }\n";
    let certificate = "---\napiVersion: cert-manager.io/v1\nkind: Certificate\nmetadata: { name: a }\n\
                       spec: { secretName: a, issuerRef: { name: self-signed, kind: ClusterIssuer } }\n";
    let closed = "no network policy lets the gateway";
    assert!(!findings(&(WEB.to_owned() + &policy.replace("81", "80"))).contains(closed));
    for (text, message) in [
        (WEB.to_owned() + policy, closed),
        (
            WEB.to_owned() + cors,
            "would replace `allowed_client_cidrs`",
        ),
        (WEB.to_owned() + certificate, "may not deploy a Certificate"),
        (
            WEB.replace("shop.example", "api.example"),
            "does not serve `api.example.com`",
        ),
        (
            WEB.replace("name: web", "name: www"),
            "the health check asks port 80",
        ),
        (
            WEB.replace("web, port: 80", "web, port: 81"),
            "no Service `web` with the port 81",
        ),
    ] {
        let found = findings(&text);
        assert!(found.contains(message), "{message}: {found}");
    }
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn validate_finds_what_breaks_the_manifests_of_create_app() {
    let user = User::new();
    user.init_for_apps(
        "staging",
        "digitalocean",
        "--components monitoring,canaries",
    );
    user.succeeds(&format!("{CREATE} --host example.com --user 101 --canary"));
    let policy = "apps/qa/shop/network-policy.yaml";
    let selector = "podSelector: { matchLabels: { app.kubernetes.io/name: shop } }";
    user.edit(policy, "podSelector: {}", selector);
    user.repo.write(
        policy,
        &(user.read(policy) + include_str!("app-mistakes.yaml")),
    );
    insta::assert_snapshot!(user.validate().out);

    user.repo.write(policy, "{");
    let found = user.validate().out;
    assert!(
        found.contains(policy) && !found.contains("no route"),
        "{found}"
    );
}

#[test]
fn no_app_can_take_a_name_that_is_not_its_own() {
    let user = User::with("production");
    user.init(r#"qa --set apps.shop.hosts=["example.com","*.shop.example.com"]"#);
    for (hosts, message) in [
        ("example.com", "overlaps with `example.com` of `"),
        ("a.b.shop.example.com", "overlaps with `"),
        (
            "*.example.com",
            "overlaps with `api.example.com` of `inferadb`",
        ),
        (
            "api.example.com",
            "overlaps with `api.example.com` of `inferadb`",
        ),
        ("example.org", "Use a name within `example.com`"),
        ("*.myexample.com", "needs a DNS challenge"),
        (
            "*.blog.example.com,a.blog.example.com",
            "includes `a.blog.example.com`",
        ),
        ("a.*.example.com", "is invalid"),
    ] {
        let hosts = json!(hosts.split(',').collect::<Vec<_>>());
        user.refuses(&format!("qa --set apps.blog.hosts={hosts}"), message);
    }
    user.refuses("qa --set apps.monitoring.port=1", "belongs to the platform");
    let trial = User::with("trial");
    let bare = "qa --set apps.blog.hosts=[example.com]";
    trial.refuses(bare, "subdomain such as `app.example.com`");
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn a_host_outside_of_the_domain_gets_an_http_challenge() {
    let user = User::with("production");
    user.init("qa --set apps.shop.hosts=[shop.example.com,shop.example.org]");
    user.repo
        .write("apps/qa/shop/kustomization.yaml", "resources: []\n");
    user.deploy();
    let objects = user.objects("qa-fra1");
    let issuer = |host| &objects.get("Certificate", host)["spec"]["issuerRef"]["name"];
    assert_eq!(issuer("shop.example.com"), "letsencrypt-production");
    assert_eq!(issuer("shop.example.org"), "http-challenge");
    let solver = &objects.get("ClusterIssuer", "http-challenge")["spec"]["acme"]["solvers"][0];
    assert!(solver["http01"].is_object() && solver["dns01"].is_null());
    let redirect = &objects.get("HTTPRoute", "redirect-shop.example.org")["spec"];
    assert_eq!(redirect["hostnames"], json!(["shop.example.org"]));
    let root = user.read("terraform/environments/qa/fra1/main.tf");
    assert!(!root.contains("example.org"), "{root}");
    user.refuses(
        "qa --region eu-west-1 --set apps.shop.regions=[fra1,dub1]",
        "must move between the regions",
    );
}

#[test]
fn create_app_writes_nothing_that_would_not_work() {
    let user = User::with("dev");
    user.succeeds(&format!("{CREATE} --host shop.localhost"));
    let before = user.files();
    for (arguments, message) in [
        (
            "shop --image nginx:1 --host a.localhost",
            "already has the app",
        ),
        ("blog --image nginx --host a.localhost", "Add the tag"),
        ("blog --image nginx: --host a.localhost", "not the name"),
        ("blog --image Nginx:1 --host a.localhost", "not the name"),
        (
            "blog --image nginx:latest --host a.localhost",
            "Add the tag",
        ),
        ("blog --image nginx:1 --host shop.localhost", "overlaps"),
        (
            "blog --image nginx:1 --host a.localhost --health ready",
            "is invalid",
        ),
        ("../blog --image nginx:1 --host a.localhost", "invalid key"),
        (
            "blog --image nginx:1 --host a.localhost --env other",
            "one of: qa",
        ),
    ] {
        let ran = user.run(&format!("create app {arguments} --port 80"));
        assert!(
            ran.code == 2 && ran.err.contains(message),
            "{arguments}: {ran:?}"
        );
        assert!(user.files() == before, "{arguments} changed files");
    }
}

#[test]
#[ignore = "needs kustomize"]
fn a_patch_that_nothing_would_apply_is_an_error() {
    let user = User::with("dev");
    for (name, text, message) in [
        ("qa/app.yaml", "[]", "nothing reads this file"),
        ("qa/apps.yml", "[]", "nothing reads this file"),
        ("qa/apps.YAML", "[]", "nothing reads this file"),
        ("qa/talos/workers/a.yaml", "{}", "nothing reads this file"),
        (
            "q/apps.yaml",
            "[]",
            "nothing reads this file. No environment",
        ),
        (
            "q/talos/a.yaml",
            "{}",
            "nothing reads this file. No environment",
        ),
        (
            "qa/apps.yaml",
            "kind: Deployment",
            "expected a list of patches",
        ),
        (
            "qa/apps.yaml",
            "[{taget: {}, patch: x}]",
            "expected a list of patches",
        ),
    ] {
        let path = format!("patches/{name}");
        user.repo.write(&path, text);
        user.refuses("qa", &format!("{path}:1: {message}"));
        user.repo.remove(&path);
    }
}

#[test]
fn the_guide_shows_the_file_that_its_commands_write() {
    let guide = std::fs::read_to_string(repository().join("docs/deploy/your-app.md")).unwrap();
    let (_, section) = guide.split_once("\n## Go to production").unwrap();
    let (_, block) = section.split_once("```yaml\n").unwrap();
    let mut shown: Value = serde_saphyr::from_str(block.split("```").next().unwrap()).unwrap();
    let user = User::new();
    shown["release"] = user.release();
    let prompted = [
        "release",
        "git_url",
        "allowed_client_cidrs",
        "admin_cidrs",
        "digitalocean_team",
        "secret_recipients",
    ];
    let answers = prompted.map(|key| format!("--set {key}={}", shown[key]));

    let command = |start: &str| {
        let lines = section.lines();
        let mut commands = lines.filter_map(|line| line.strip_prefix("$ flux inferadb "));
        commands.find(|it| it.starts_with(start)).unwrap()
    };
    let init = command("init production").strip_prefix("init ").unwrap();
    user.init(&format!("{init} --yes {}", answers.join(" ")));
    user.succeeds(command("create app"));

    let file = user.repo.path().join("environments/production.yaml");
    let written: Value = serde_saphyr::from_str(&std::fs::read_to_string(file).unwrap()).unwrap();
    assert_eq!(written, shown);
}
