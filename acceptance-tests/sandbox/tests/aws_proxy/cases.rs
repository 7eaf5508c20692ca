//! Runs the Python functions in `cases`.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU8, Ordering};

use crate::Env;

pub(crate) fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/aws_proxy/cases")
}

/// Runs a function, and fails with its traceback.
pub(crate) fn run(env: &Env, module: &str, function: &str) {
    static NUMBER: AtomicU8 = AtomicU8::new(0);
    let mut env = env.clone();
    env.push(("CASE_NUMBER".to_owned(), NUMBER.fetch_add(1, Ordering::Relaxed).to_string()));
    env.push(("CASES".to_owned(), folder().display().to_string()));
    let script = format!("import os, sys\nsys.path.insert(0, os.environ['CASES'])\nimport {module}\n{module}.{function}()");
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    if let Err(error) = runtime.block_on(sandbox::python::run_script(&script, &env)) {
        panic!("{error}");
    }
}
