//! Formats Rust and Terraform with their own formatters, and wraps prose and comments, which those
//! leave alone.

mod comments;
mod markdown;

use std::path::Path;

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use crate::tools;
use crate::workspace::files;

/// Columns of prose and comments. `rustfmt.toml` has the same for code.
const WIDTH: usize = 130;
/// Files of other projects, and recorded or generated data.
const NOT_OURS: [&str; 3] = [
    ":!terraform/talos/patches/common/cilium.yaml",
    ":!*/snapshots/*",
    ":!*/recordings/*.yaml",
];

pub(crate) fn run(sh: &Shell) -> Result<()> {
    cmd!(sh, "cargo fmt --all").run()?;
    for (path, text) in unwrapped_files(sh)? {
        sh.write_file(path, text)?;
    }
    tools::require(sh, &["terraform"])?;
    Ok(cmd!(sh, "terraform fmt -recursive examples terraform").run()?)
}

/// Checks all formatting that needs only Rust.
pub(crate) fn check(sh: &Shell) -> Result<()> {
    let paths: String = unwrapped_files(sh)?
        .into_iter()
        .map(|(path, _)| format!("\n  {path}"))
        .collect();
    ensure!(
        paths.is_empty(),
        "prose or comments are wider than {WIDTH} columns. Run `make fmt`.{paths}"
    );
    Ok(cmd!(sh, "cargo fmt --all --check").quiet().run()?)
}

pub(crate) fn wrap_markdown(text: &str) -> String {
    markdown::wrap(text, WIDTH)
}

/// Returns the files that wrapping changes, with their new text.
fn unwrapped_files(sh: &Shell) -> Result<Vec<(String, String)>> {
    let mut changed = Vec::new();
    for path in files(sh, &NOT_OURS)? {
        let file = Path::new(&path);
        let wrap: fn(&str) -> String = match file
            .extension()
            .or(file.file_name())
            .and_then(|kind| kind.to_str())
        {
            Some("md") => wrap_markdown,
            Some("rs" | "go" | "mod") => |text| comments::wrap(text, &["///", "//!", "//"], WIDTH),
            Some(
                "hcl" | "py" | "sh" | "tf" | "tftpl" | "tfvars" | "toml" | "yaml" | "yml"
                | "Makefile" | "run",
            ) => |text| comments::wrap(text, &["#:", "#"], WIDTH),
            _ => continue,
        };
        let text = sh.read_file(&path)?;
        let wrapped = wrap(&text);
        if wrapped != text {
            changed.push((path, wrapped));
        }
    }
    Ok(changed)
}
