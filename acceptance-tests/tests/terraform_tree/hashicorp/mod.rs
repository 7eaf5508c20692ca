//! A provider of HashiCorp, as one process for all commands of a test. Terraform would start it
//! several times for each command, and each start takes seconds.

mod proxy;

use std::process::Stdio;
use std::time::Duration;

use sandbox::Sandbox;
use serde_json::Value as Json;
use tempfile::TempDir;
use terraform_driver::Kind;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};
use tokio_util::task::AbortOnDropHandle;

/// A running provider. Dropping it stops the provider.
pub(crate) struct HashicorpProvider {
    name: &'static str,
    _process: Child,
    _proxy: AbortOnDropHandle<()>,
    /// Contains the sockets of both.
    _directory: TempDir,
    connection: Json,
}

impl HashicorpProvider {
    /// Starts a provider that manages the resources in a sandbox.
    pub(crate) async fn start(name: &'static str, sandbox: &Sandbox) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let program = test_support::program(&format!("terraform-provider-{name}"));
        let mut process = Command::new(&program)
            .arg("-debug")
            .env_clear()
            .envs(["HOME", "TMPDIR"].map(|name| (name, directory.path())))
            .envs(sandbox.env_of_all_clouds())
            // S3 Control puts the account in front of the endpoint's host, and no resolver
            // knows `123456789012.127.0.0.1`.
            .env("HTTP_PROXY", sandbox.aws().endpoint())
            // By default, it logs everything and lets Terraform filter.
            .envs(
                [
                    "TF_LOG_SDK",
                    "TF_LOG_SDK_PROTO",
                    "TF_LOG_PROVIDER_AWS",
                    "TF_LOG_PROVIDER_GOOGLE",
                ]
                .map(|name| (name, "off")),
            )
            .envs([("GOGC", "400"), ("GOMEMLIMIT", "1GiB")])
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .kill_on_drop(true)
            .spawn()
            .unwrap();
        let mut lines = BufReader::new(process.stdout.take().unwrap()).lines();
        let announced = tokio::time::timeout(Duration::from_mins(5), async {
            loop {
                let line = lines
                    .next_line()
                    .await
                    .unwrap()
                    .expect("the provider has exited");
                if let Some(value) = line.trim().strip_prefix("TF_REATTACH_PROVIDERS=") {
                    break serde_json::from_str::<Json>(value.trim_matches('\'')).unwrap();
                }
            }
        });
        let mut connection = announced.await.expect("the provider does not start")
            [format!("registry.terraform.io/hashicorp/{name}")]
        .take();
        let address = directory.path().join("proxy");
        let socket = &mut connection["Addr"]["String"];
        let proxy = proxy::start(&address, socket.as_str().unwrap().into(), program).await;
        *socket = address.to_str().into();
        // A closed pipe would end the provider when it prints.
        tokio::spawn(async move { while let Ok(Some(_)) = lines.next_line().await {} });
        Self {
            name,
            _process: process,
            _proxy: proxy,
            _directory: directory,
            connection,
        }
    }
}

/// Returns the value of `TF_REATTACH_PROVIDERS`, with which Terraform uses these processes instead
/// of installing the providers.
pub(crate) fn reattach<'p>(
    providers: impl IntoIterator<Item = &'p HashicorpProvider>,
    kind: Kind,
) -> String {
    let entry = |provider: &HashicorpProvider| {
        (
            format!("{}/hashicorp/{}", kind.registry(), provider.name),
            provider.connection.clone(),
        )
    };
    providers
        .into_iter()
        .map(entry)
        .collect::<Json>()
        .to_string()
}
