//! Lists and runs Rust tests with cargo-nextest.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead as _, BufReader};
use std::num::NonZero;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, ensure};
use serde::Deserialize;
use toolbox::{Toolbox, run_quietly};
use xshell::{Shell, cmd};

use super::needs::Declaration;
use super::programs::Programs;
use super::termination::Forwarding;

/// The script that measures each test.
pub(super) const TIMER: &str = "xtask/scripts/record-cpu-time.sh";
const IN_NETWORK: &str = "acceptance-tests/tools/docker-engine/run-test.sh";

#[derive(Clone, Debug, Default)]
pub(super) struct Test {
    pub(super) package: String,
    /// The name of the test program in its package.
    pub(super) binary: String,
    /// The ID of the test program in nextest's output.
    pub(super) program: String,
    /// The name of the test program's file.
    pub(super) file: String,
    /// With its modules.
    pub(super) name: String,
    pub(super) declaration: Declaration,
}

impl Test {
    /// Returns its name in nextest's events.
    pub(super) fn id(&self) -> String {
        format!("{}::{}${}", self.package, self.binary, self.name)
    }

    pub(super) fn needs(&self, need: &str) -> bool {
        self.declaration.needs.contains(need)
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct List {
    rust_suites: BTreeMap<String, Binary>,
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Binary {
    package_name: String,
    binary_name: String,
    binary_path: PathBuf,
    testcases: BTreeMap<String, Case>,
}

#[derive(Deserialize)]
struct Case {
    ignored: bool,
}

#[derive(Deserialize)]
struct Event {
    event: String,
    /// Events of whole test programs have none.
    name: Option<String>,
}

/// Returns all tests of these programs.
pub(super) fn list(sh: &Shell, programs: Programs<'_>) -> Result<Vec<Test>> {
    let toolbox = Toolbox::new(sh)?;
    let list = cmd!(sh, "cargo-nextest nextest list --run-ignored=all -T json");
    let list: List = serde_json::from_str(&run_quietly(list.args(programs.options()))?)?;
    let mut tests = Vec::new();
    for (program, binary) in list.rust_suites {
        let file = binary.binary_path.file_name().unwrap_or_default().display();
        let texts = ignore_texts(sh, &binary)?;
        for (name, case) in binary.testcases {
            let mut declaration = Declaration::default();
            if case.ignored {
                let text = texts.get(&name).map_or("", String::as_str);
                declaration = Declaration::parse(text, |tool| toolbox.has(tool))
                    .with_context(|| format!("the `#[ignore]` of {name} is invalid"))?;
            }
            let package = binary.package_name.clone();
            tests.push(Test {
                package,
                binary: binary.binary_name.clone(),
                program: program.clone(),
                file: file.to_string(),
                name,
                declaration,
            });
        }
    }
    Ok(tests)
}

/// Returns the `#[ignore]` texts by test. Stable Rust prints them only while it skips the tests.
fn ignore_texts(sh: &Shell, binary: &Binary) -> Result<BTreeMap<String, String>> {
    let ignored = binary.testcases.iter().filter(|(_, case)| case.ignored);
    let ignored: Vec<&String> = ignored.map(|(name, _)| name).collect();
    // Without a name, all tests would run.
    if ignored.is_empty() {
        return Ok(BTreeMap::new());
    }
    let program = &binary.binary_path;
    let output = run_quietly(cmd!(sh, "{program} --color=never --exact {ignored...}"))?;
    let entries = output.lines().filter_map(|line| {
        let (name, text) = line.strip_prefix("test ")?.split_once(" ... ignored, ")?;
        Some((name.to_owned(), text.to_owned()))
    });
    Ok(entries.collect())
}

/// Runs exactly these tests, and calls `on_pass` with the ID of each as soon as it has passed.
/// [`TIMER`] writes to the file `times`.
pub(super) fn run(
    sh: &Shell,
    programs: Programs<'_>,
    tests: &[&Test],
    env: &[(String, String)],
    times: &Path,
    mut on_pass: impl FnMut(&str) -> Result<()>,
) -> Result<()> {
    // Most tests wait for other processes half of the time.
    let cores = std::thread::available_parallelism().map_or(2, NonZero::get);
    let threads = (3 * cores).min(16).to_string();
    let is_slow = tests.iter().any(|test| test.declaration.is_slow());
    let filters = tests.iter().map(|test| {
        format!(
            "--filterset=binary_id(={}) & test(={})",
            test.program, test.name
        )
    });
    let scripts = [IN_NETWORK, TIMER].map(|script| sh.current_dir().join(script));
    let runner = format!(
        "target.'cfg(unix)'.runner={}",
        serde_json::to_string(&scripts)?
    );
    // Programs that a test kills cannot delete their temporary files.
    let temporary = tempfile::tempdir()?;
    let command = cmd!(sh, "cargo-nextest nextest run --cargo-quiet -j {threads}")
        .args(["--run-ignored=all", "--message-format=libtest-json-plus"])
        .args(programs.options())
        .args(["--config", &runner])
        .args(is_slow.then_some("--profile=slow"))
        .args(filters)
        .env("NEXTEST_EXPERIMENTAL_LIBTEST_JSON", "1")
        .env("INFERADB_TEST_TIMES", times)
        .env("TMPDIR", temporary.path())
        .envs(env.iter().cloned());
    let mut child = Command::from(command).stdout(Stdio::piped()).spawn()?;
    let _forwarding = Forwarding::to(&child)?;
    let events = BufReader::new(child.stdout.take().context("no pipe to nextest")?);

    let mut open: BTreeSet<String> = tests.iter().map(|test| test.id()).collect();
    for line in events.lines() {
        if let Ok(Event {
            event,
            name: Some(id),
        }) = serde_json::from_str(&line?)
            && event == "ok"
            && open.remove(&id)
        {
            on_pass(&id)?;
        }
    }
    let status = child.wait()?;
    ensure!(
        open.is_empty(),
        "{} of {} tests did not pass",
        open.len(),
        tests.len()
    );
    ensure!(status.success(), "nextest failed");
    Ok(())
}
