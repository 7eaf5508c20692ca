//! Runs the Python functions in `cases`.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU8, Ordering};

use futures_util::{StreamExt as _, stream};

use super::Env;

/// Cases mostly wait for the sandbox.
const CONCURRENCY: usize = 3;

pub(super) fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/integration/aws/cases")
}

/// Runs a function. The error has its traceback.
pub(super) async fn run(mut env: Env, module: &str, function: &str) -> Result<(), String> {
    static NUMBER: AtomicU8 = AtomicU8::new(0);
    env.push((
        "CASE_NUMBER".to_owned(),
        NUMBER.fetch_add(1, Ordering::Relaxed).to_string(),
    ));
    env.push(("CASES".to_owned(), folder().display().to_string()));
    let script = format!(
        "import os, sys\nsys.path.insert(0, os.environ['CASES'])\nimport {module}\n\
         {module}.{function}()"
    );
    sandbox::python::run_script(&script, &env)
        .await
        .map(drop)
        .map_err(|error| format!("{module}.{function}: {error}"))
}

/// Runs functions of a module, each with the variables of its sandbox, and reports all that fail.
pub(super) fn run_all(module: &str, cases: &[(&Env, &str)]) {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .expect("a runtime");
    let running = stream::iter(cases)
        .map(|&(env, function)| run(env.clone(), module, function))
        .buffer_unordered(CONCURRENCY);
    let failures: Vec<String> = runtime
        .block_on(running.collect::<Vec<_>>())
        .into_iter()
        .filter_map(Result::err)
        .collect();
    assert!(
        failures.is_empty(),
        "{} of {} cases failed:\n\n{}",
        failures.len(),
        cases.len(),
        failures.join("\n\n")
    );
}
