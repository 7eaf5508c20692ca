//! The smallest environment with real Flux: the trial `qa` of the guides.

use std::collections::BTreeSet;
use std::fs;

use stand_in::Services;
use terraform_driver::Kind;

use super::laptop::Laptop;
use super::live_cluster::LiveCluster;

pub(super) struct Running {
    /// First, so that `KEEP=1` also keeps the others.
    pub(super) laptop: Laptop,
    pub(super) cluster: LiveCluster,
    /// The options that send the smoke test to the stand-in.
    pub(super) smoke: String,
    _services: Services,
}

/// Starts the stand-in for a public name, and returns the options that make the smoke test connect
/// to it.
pub(super) fn start_services(laptop: &Laptop, name: &str, region: &str) -> (Services, String) {
    let services = Services::start(name, region);
    let ca = laptop.home().join(format!("{name}.crt"));
    fs::write(&ca, services.ca_certificate()).unwrap();
    let options = format!(
        "--connect-to 127.0.0.1:{} --ca-file {}",
        services.port(),
        ca.display()
    );
    (services, options)
}

impl Running {
    /// Starts what `bootstrap` will find, after `init`.
    pub(super) async fn around(laptop: Laptop) -> Self {
        let (services, smoke) = start_services(&laptop, "api.example.com", "fra1");
        Self {
            cluster: LiveCluster::start(&laptop, "qa-fra1").await,
            smoke: format!("--url https://api.example.com {smoke}"),
            _services: services,
            laptop,
        }
    }

    pub(super) async fn before_bootstrap(kind: Kind) -> Self {
        let laptop = Laptop::start(kind).await;
        let network = laptop.network("fra1", 0);
        laptop
            .init(
                "qa",
                &format!("--profile trial --region eu-central-1 {network}"),
            )
            .await;
        Self::around(laptop).await
    }

    pub(super) async fn start(kind: Kind) -> Self {
        let running = Self::before_bootstrap(kind).await;
        let bootstrap = format!("flux inferadb bootstrap qa --yes {}", running.smoke);
        running.laptop.run(&bootstrap).await.succeeds();
        running
    }
}

impl Laptop {
    /// Runs commands of a guide, and returns their output. An `apply` gets options and an approval.
    pub(super) async fn follow(&self, commands: &[String], options: &str) -> String {
        let mut output = String::new();
        for command in commands {
            let ended = if !command.starts_with("flux inferadb apply") {
                self.run(command).await
            } else if command.contains("--plan") {
                self.run(&format!("{command} {options}")).await
            } else {
                let mut session = self
                    .spawn_on_terminal(&format!("TERM=dumb {command} {options}"))
                    .await;
                session.answer("Apply this plan? [y/N]", "y").await;
                session.finish().await
            };
            output += &ended.succeeds();
        }
        output
    }

    /// Returns the names and IDs of all instances.
    pub(super) async fn instances(&self) -> BTreeSet<(String, String)> {
        let objects = self.sandbox.inventory().await.unwrap().into_iter();
        let instances: BTreeSet<_> = objects
            .filter(|it| it.kind == "instance")
            .map(|it| (it.name, it.id))
            .collect();
        assert!(!instances.is_empty());
        instances
    }
}
