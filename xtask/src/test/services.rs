//! What runs beside the Rust tests: the sandbox's Python servers, and a Docker engine with
//! simulated nodes.

use std::fs::File;
use std::io::{BufRead as _, BufReader};
use std::process::{Child, Command, Stdio};

use anyhow::{Context as _, Result, ensure};
use tempfile::TempDir;
use test_support::versions::{PREVIOUS_TALOS, REGISTRY, TALOS};
use toolbox::run_quietly;
use xshell::{Shell, cmd};

use super::nextest::Test;
use crate::workspace::built;

const ENGINE: &str = "acceptance-tests/tools/docker-engine";

/// Running services. They stop when this is dropped.
pub(super) struct Services<'s> {
    sh: &'s Shell,
    /// The environment variables with which tests find them.
    pub(super) env: Vec<(String, String)>,
    processes: Vec<Child>,
    engine: Option<TempDir>,
}

impl<'s> Services<'s> {
    /// Starts what these tests need. `INFERADB_TEST_DOCKER_HOST` can name an engine.
    pub(super) fn start(sh: &'s Shell, tests: &[&Test]) -> Result<Self> {
        let mut services = Self {
            sh,
            env: Vec::new(),
            processes: Vec::new(),
            engine: None,
        };
        if tests.iter().any(|test| test.needs("aws")) {
            services.start_python()?;
        }
        let on_docker = tests.iter().filter(|test| test.needs("docker"));
        let on_docker: Vec<String> = on_docker
            .map(|test| format!("{} {}\n", test.file, test.name))
            .collect();
        if !on_docker.is_empty() && sh.var_os("INFERADB_TEST_DOCKER_HOST").is_none() {
            services
                .start_docker(&on_docker.concat())
                .context("cannot start a Docker engine")?;
        }
        Ok(services)
    }

    fn start_python(&mut self) -> Result<()> {
        let program = built(self.sh, "python-servers");
        let mut servers = Command::from(self.sh.cmd(program))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let output = servers.stdout.take();
        self.processes.push(servers);
        let mut line = String::new();
        BufReader::new(output.context("no pipe to the Python servers")?).read_line(&mut line)?;
        ensure!(
            !line.is_empty(),
            "the sandbox's Python servers did not start"
        );
        let variables = line
            .split_whitespace()
            .filter_map(|variable| variable.split_once('='));
        self.env
            .extend(variables.map(|(name, value)| (name.to_owned(), value.to_owned())));
        Ok(())
    }

    /// `tests` lists the tests that `run-test.sh` starts in the engine's network.
    fn start_docker(&mut self, tests: &str) -> Result<()> {
        let sh = self.sh;
        // A short path: that of a Unix socket is limited to 108 bytes.
        let folder = self
            .engine
            .insert(
                tempfile::Builder::new()
                    .prefix("inferadb-docker-")
                    .tempdir_in("/tmp")?,
            )
            .path()
            .to_owned();
        run_quietly(cmd!(sh, "{ENGINE}/start.sh {folder}"))?;
        sh.write_file(folder.join("tests"), tests)?;
        let host = format!("unix://{}/docker.sock", folder.display());
        let world = folder.join("world");
        let log = File::create(folder.join("nodes.log"))?;
        self.processes.push(
            Command::from(cmd!(sh, "{ENGINE}/enter.sh {folder}"))
                .arg(built(sh, "container-nodes"))
                .arg(world.join("nodes.sock"))
                .stderr(log)
                .spawn()?,
        );
        run_quietly(cmd!(
            sh,
            "{ENGINE}/images.sh {host} .build/docker-images {REGISTRY} {PREVIOUS_TALOS} {TALOS}"
        ))?;
        let variables = [
            ("DOCKER_HOST", host.as_str()),
            ("ENGINE", &folder.display().to_string()),
            ("TALOS_WORLD", &world.display().to_string()),
            ("PROXY_IMAGE", "tests/haproxy:1"),
            ("STORE_IMAGE", "tests/versitygw:1"),
            ("TALOS_IMAGE", &format!("tests/talos:{TALOS}")),
            (
                "OLDER_TALOS_IMAGE",
                &format!("tests/talos:{PREVIOUS_TALOS}"),
            ),
        ]
        .map(|(name, value)| (format!("INFERADB_TEST_{name}"), value.to_owned()));
        self.env.extend(variables);
        Ok(())
    }
}

impl Drop for Services<'_> {
    fn drop(&mut self) {
        if let Some(folder) = self.engine.as_ref().map(TempDir::path)
            && let Err(error) = run_quietly(cmd!(self.sh, "{ENGINE}/stop.sh {folder}"))
        {
            eprintln!("warning: the Docker engine may still be running: {error:#}");
        }
        for process in &mut self.processes {
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}
