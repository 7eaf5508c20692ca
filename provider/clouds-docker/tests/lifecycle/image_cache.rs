//! Starts a real pull-through cache in front of a registry with a private CA.

use std::process::{Child, Command, Stdio};

use clouds::docker::DockerSettings;
use clouds::docker::images::CACHE_VOLUME;
use clouds::{ApplyContext, OwnershipId};

use crate::fixture::{cloud_with, docker, objects, region_spec};

/// The engine's address in the region's network.
const REGISTRY: &str = "10.209.0.1";

/// Answers each request on port 443 with status 200, which is all that a starting cache asks for.
struct Registry {
    server: Child,
    certificate: String,
}

impl Registry {
    fn start() -> Self {
        let script = format!(
            "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test \
             -addext subjectAltName=IP:{REGISTRY} -keyout \"$TMPDIR/registry.pem\" | \
             tee -a \"$TMPDIR/registry.pem\""
        );
        let created = Command::new("sh").args(["-c", &script]).output().unwrap();
        let mut server = Command::new("openssl")
            .args(["s_server", "-www", "-accept", "443", "-cert"])
            .arg(std::env::temp_dir().join("registry.pem"))
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let output = std::io::BufReader::new(server.stdout.as_mut().unwrap());
        assert!(std::io::BufRead::lines(output).any(|line| line.unwrap().starts_with("ACCEPT")));
        Self {
            server,
            certificate: String::from_utf8(created.stdout).unwrap(),
        }
    }
}

impl Drop for Registry {
    fn drop(&mut self) {
        let _ = self.server.kill();
        let _ = self.server.wait();
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs docker, openssl"]
async fn a_cache_says_why_it_cannot_pull_and_its_images_outlive_the_region() {
    let registry = Registry::start();
    let spec = region_spec("test-cache", "10.209.0.0/16", &[(80, 18090), (443, 18453)]);
    let ownership_id = OwnershipId::random();
    let cx = ApplyContext::new(&ownership_id, None);
    let caching = |host: &str, certificate: Option<&String>| {
        cloud_with(DockerSettings {
            cached_registries: vec![host.to_owned()],
            cache_ca_certificates: certificate.cloned(),
            ..DockerSettings::default()
        })
    };
    for (host, cause, advice) in [
        ("registry.invalid", "lookup registry.invalid", "daemon.json"),
        (REGISTRY, "unknown authority", "`ca_certificates`"),
    ] {
        let result = caching(host, None).await.apply_region(&spec, &cx).await;
        let error = result.unwrap_err().to_string();
        assert!(error.contains(cause) && error.contains(advice), "{error}");
    }

    let cloud = caching(REGISTRY, Some(&registry.certificate)).await;
    let region = cloud.apply_region(&spec, &cx).await.unwrap();
    assert_eq!(region.drift, [""; 0]);
    let without_ca = caching(REGISTRY, None).await;
    let changed = without_ca.read_region(&region.anchor_id).await.unwrap();
    assert!(changed.unwrap().drift[0].ends_with("has other settings"));

    let deleted = cloud.delete_region(&region.anchor_id, &ownership_id);
    deleted.await.unwrap();
    assert_eq!(objects("test-cache"), [""; 0]);
    assert_eq!(docker(&["volume", "rm", CACHE_VOLUME]), [CACHE_VOLUME]);
}
