//! Follows `docs/deploy/your-app.md` on DigitalOcean with real Flux, and then changes the
//! environment's components, hosts and domain.

use std::fs;

use serde_json::json;
use terraform_driver::Kind;
use test_server::{Response, TlsServer};

use super::digitalocean::{KEY_FILE, assert_fails};
use super::guide::section;
use super::laptop::Laptop;
use super::live_cluster::LiveCluster;
use super::resolver::Resolver;
use super::session::Session;

const HOST: &str = "hello.example.com";

struct Trial {
    laptop: Laptop,
    cluster: LiveCluster,
    resolver: Resolver,
}

/// Plays the gateway with a healthy app. Returns the options that send the smoke test there.
pub(super) fn start_gateway(laptop: &Laptop, host: &str) -> (TlsServer, String) {
    let server = TlsServer::start(host, |request| {
        let is_known = ["/healthz/hello", "/"].contains(&request.path.as_str());
        Response::empty(if is_known { 200 } else { 404 })
    });
    let ca = laptop.home().join("gateway.crt");
    fs::write(&ca, &server.ca_certificate).unwrap();
    let options = format!("--connect-to {} --ca-file {}", server.address, ca.display());
    (server, options)
}

/// Waits until a command asks for the record of a host, and returns its address.
pub(super) async fn requested_address(session: &mut Session, host: &str) -> String {
    session.wait_for("You can stop this command").await;
    let output = session.output();
    let (_, records) = output.split_once("At your DNS host").unwrap();
    let record: Vec<_> = records.lines().nth(1).unwrap().split_whitespace().collect();
    assert_eq!(record[..2], [host, "A"]);
    record[2].to_owned()
}

impl Trial {
    async fn bootstrap() -> Self {
        let mut laptop = Laptop::on_digitalocean(Kind::Terraform).await;
        laptop.variables.remove("INFERADB_SECRET_DNS_TOKEN");
        let cloud = laptop.sandbox.digitalocean();
        cloud.configure(sandbox::digitalocean::Config::limit_to_new_account);
        let commands = section("deploy/your-app.md", "Run it on DigitalOcean");
        let [init, create, bootstrap, _curl] = &commands[..] else {
            panic!("the guide has other commands: {commands:?}")
        };
        let answers = format!(
            "--secret-recipients {} --allowed-client-cidrs 127.0.0.0/8 --admin-cidrs 127.0.0.0/8 {}",
            laptop.new_age_key(KEY_FILE).await,
            laptop.network("nyc1", 0)
        );
        laptop
            .run(&format!("{init} {answers} && {create}"))
            .await
            .succeeds();
        let resolver = Resolver::start();
        resolver.point(HOST, "192.0.2.1");
        let (_gateway, smoke) = start_gateway(&laptop, HOST);
        let bootstrap = format!("{bootstrap} --yes --resolver {} {smoke}", resolver.address);
        assert_fails(&laptop, &bootstrap, "Set `INFERADB_SECRET_WEBHOOK_URL`").await;

        let url = "https://pager.example.com".to_owned();
        laptop
            .variables
            .insert("INFERADB_SECRET_WEBHOOK_URL".to_owned(), url);
        let cluster = LiveCluster::start(&laptop, "trial-nyc1").await;
        let mut session = laptop.spawn(&bootstrap);
        for expected in [
            "its HTTPS fails until",
            "Applying the account",
            "app-hello is ready",
            "hello.example.com points to 192.0.2.1",
        ] {
            session.wait_for(expected).await;
        }
        // The user stops the command here. cert-manager has not asked any resolver.
        drop(session);
        let certificates = "get certificates -n envoy-gateway-system -o name";
        assert!(!cluster.kubectl(certificates).await.contains(HOST));
        let status = laptop.run("flux inferadb status trial").await.output;
        assert!(status.contains("waits for its DNS record"), "{status}");

        let mut session = laptop.spawn(&bootstrap);
        resolver.point(HOST, &requested_address(&mut session, HOST).await);
        let output = session.finish().await.succeeds();
        assert!(output.contains("serves your apps"), "{output}");
        assert!(cluster.kubectl(certificates).await.contains(HOST));
        Self {
            laptop,
            cluster,
            resolver,
        }
    }

    /// Merges a change of the file, and approves its plan.
    async fn apply(&self, options: &str, host: &str) -> String {
        let init = format!("git pull -q && flux inferadb init trial {options}");
        self.laptop.run(&init).await.succeeds();
        self.laptop.push().await;
        let (_gateway, smoke) = start_gateway(&self.laptop, host);
        let script = format!(
            "flux inferadb plan trial --out ~/plan.json && \
             flux inferadb apply trial --plan ~/plan.json --resolver {} {smoke}",
            self.resolver.address
        );
        let mut session = self.laptop.spawn(&script);
        if options.contains(host) {
            self.resolver
                .point(host, &requested_address(&mut session, host).await);
        }
        session.finish().await.succeeds()
    }

    /// Follows `own-apps.md`. The live host moves into the new zone.
    async fn add_domain(&self, host: &str) {
        let init = "git pull -q && flux inferadb init trial --domain example.org";
        self.laptop.run(init).await.succeeds();
        self.laptop.push().await;
        let (_gateway, smoke) = start_gateway(&self.laptop, host);
        let resolver = format!("--resolver {}", self.resolver.address);
        let apply = format!(
            "flux inferadb plan trial --out ~/plan.json && INFERADB_SECRET_DNS_TOKEN=planted \
             flux inferadb apply trial --plan ~/plan.json {resolver} {smoke}"
        );
        let zone = "flux inferadb bootstrap trial --only account";
        assert_fails(&self.laptop, &apply, zone).await;
        let output = self
            .laptop
            .run(&format!("{zone} --yes {resolver}"))
            .await
            .succeeds();
        assert!(output.contains("example.org is in use"), "{output}");

        let issuer = format!(
            "get certificate {host} -n envoy-gateway-system -o jsonpath={{.spec.issuerRef.name}}"
        );
        let mut session = self.laptop.spawn(&apply);
        session.wait_for("example.org is not delegated").await;
        assert_eq!(self.cluster.kubectl(&issuer).await, "http-challenge");
        let records = self.laptop.documents_of("domain_record");
        assert!(records.iter().any(|it| it["name"] == "www"), "{records:?}");
        let output = session.output();
        let (_, servers) = output.split_once("records of example.org to: ").unwrap();
        let servers = servers.lines().next().unwrap();
        self.resolver
            .delegate(&servers.split(' ').collect::<Vec<_>>());
        session.finish().await.succeeds();
        assert_eq!(
            self.cluster.kubectl(&issuer).await,
            "letsencrypt-production"
        );
    }

    async fn releases(&self) -> String {
        self.cluster.kubectl("get helmreleases -A -o name").await
    }

    /// Asserts whether the API server lets Flux apply an object of the app.
    async fn assert_applies(&self, object: serde_json::Value, refusal: Option<&str>) {
        let file = self.laptop.home().join("object.json");
        fs::write(&file, object.to_string()).unwrap();
        let command = format!(
            "apply --server-side --dry-run=server --as system:serviceaccount:flux-system:app-hello -f {}",
            file.display()
        );
        match (self.cluster.try_kubectl(&command).await, refusal) {
            (Ok(_), None) => {}
            (Err(error), Some(refusal)) if error.contains(refusal) => {}
            (answer, _) => panic!("{object}: {answer:?}"),
        }
    }

    async fn assert_is_confined(&self) {
        let object = |version: &str, kind: &str, namespace: &str, spec| {
            let metadata = json!({ "name": "other", "namespace": namespace });
            json!({ "apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec })
        };
        let service = |namespace, addresses| {
            let spec = json!({ "ports": [{ "port": 443 }], "externalIPs": addresses });
            object("v1", "Service", namespace, spec)
        };
        let route =
            json!({ "group": "gateway.networking.k8s.io", "kind": "HTTPRoute", "name": "hello" });
        let replacing = object(
            "gateway.envoyproxy.io/v1alpha1",
            "SecurityPolicy",
            "hello",
            json!({ "targetRefs": [route], "cors": {} }),
        );
        let mut merging = replacing.clone();
        merging["spec"]["mergeType"] = json!("StrategicMerge");
        let mut with_own_rules = merging.clone();
        with_own_rules["spec"]["authorization"] = json!({ "defaultAction": "Allow" });
        let mut on_purpose = with_own_rules.clone();
        on_purpose["metadata"]["annotations"] = json!({ "inferadb.com/bypass-allow-list": "true" });
        let mut balancer = service("hello", json!([]));
        balancer["spec"]["type"] = json!("LoadBalancer");
        let issuer = json!({ "kind": "ClusterIssuer", "name": "letsencrypt-production" });
        let certificate =
            json!({ "secretName": "a", "dnsNames": ["a.example.com"], "issuerRef": issuer });
        for (object, refusal) in [
            (service("hello", json!([])), None),
            (service("hello", json!(["192.0.2.1"])), Some("external IPs")),
            (
                service("envoy-gateway-system", json!([])),
                Some("forbidden"),
            ),
            (merging, None),
            (replacing, Some("would replace allowed_client_cidrs")),
            (with_own_rules, Some("would replace allowed_client_cidrs")),
            (on_purpose, None),
            (balancer, Some("without allowed_client_cidrs")),
            (
                object("cert-manager.io/v1", "Certificate", "hello", certificate),
                Some("forbidden"),
            ),
        ] {
            self.assert_applies(object, refusal).await;
        }
    }

    async fn store_a_secret(&self) {
        let set = "git pull -q && echo Hello | flux inferadb secrets set trial hello MESSAGE";
        self.laptop.run(set).await.succeeds();
        let read = "get secret env -n hello -o jsonpath={.data.MESSAGE}";
        assert_eq!(self.cluster.kubectl(read).await, "SGVsbG8=");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws, flux-live, kubectl, kustomize, charts, schemas, helm, machinery, gpg, unzip, age, sops"]
async fn an_app_gets_its_name_and_components_come_and_go() {
    let trial = Trial::bootstrap().await;
    assert_eq!(
        trial.laptop.documents_of("domain_record"),
        [] as [serde_json::Value; 0]
    );
    assert!(trial.releases().await.contains("kube-prometheus-stack"));
    trial.assert_is_confined().await;

    trial.store_a_secret().await;
    let output = trial.apply("--components", HOST).await;
    assert!(output.contains("operations is ready"), "{output}");
    let releases = trial.releases().await;
    assert!(
        !releases.contains("prometheus") && !releases.contains("blackbox"),
        "{releases}"
    );

    let moved = "--with policies --set apps.hello.hosts=[www.example.org] \
                 --set apps.hello.registries=[ghcr.io/stefanprodan]";
    trial.apply(moved, "www.example.org").await;
    assert!(trial.releases().await.contains("kyverno"));

    let without = "--components --set apps.hello.registries=null";
    let output = trial.apply(without, "www.example.org").await;
    assert!(output.contains("app-hello is ready"), "{output}");
    assert_eq!(trial.releases().await, releases);

    trial.add_domain("www.example.org").await;

    let destroy = "git pull -q && flux inferadb destroy trial --confirm trial";
    trial.laptop.run(destroy).await.succeeds();
    assert!(trial.laptop.names_of("droplet").is_empty());
}
