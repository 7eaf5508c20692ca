//! Finds the repository, and the programs and files that tests need.

use std::path::{Path, PathBuf};

/// Returns the root of the repository.
pub fn repository() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .ancestors()
        .nth(3)
        .unwrap()
}

/// Whether the test runner keeps a tool from this test. `make test` compiles no Go.
pub fn is_withheld(tool: &str) -> bool {
    let names = std::env::var("INFERADB_TEST_WITHOUT").unwrap_or_default();
    names.split(',').any(|name| name == tool)
}

/// Returns a file or folder that `cargo xtask tools NAME` puts at `path` in `.build`, or in the
/// folder that `$INFERADB_TEST_TOOLS` names.
pub fn tool(name: &str, path: &str) -> PathBuf {
    assert!(
        !is_withheld(name),
        "`make test` has no {name}. Add it to the needs in the test's `#[ignore]`."
    );
    let path = repository()
        .join(std::env::var_os("INFERADB_TEST_TOOLS").unwrap_or_else(|| ".build".into()))
        .join(path);
    assert!(
        path.exists(),
        "{} is missing. Run `cargo xtask tools {name}`.",
        path.display()
    );
    path
}

/// Returns a program of another project, or an oracle, in the version that the tests expect.
pub fn program(name: &str) -> PathBuf {
    tool(name, &format!("bin/{name}"))
}

/// Returns the folder with the Helm charts that Go modules contain, as `NAME-VERSION`.
pub fn charts() -> PathBuf {
    tool("charts", "charts")
}

/// Returns the folder with the schemas of other projects: `$INFERADB_SCHEMA_DIR`, or the one that
/// `make flux` fills.
pub fn schemas() -> PathBuf {
    let folder = repository()
        .join(std::env::var_os("INFERADB_SCHEMA_DIR").unwrap_or_else(|| ".build/schemas".into()));
    assert!(
        folder.is_dir(),
        "{} is missing. Run `make flux`, or set INFERADB_SCHEMA_DIR.",
        folder.display()
    );
    folder
}

/// Returns a program of this workspace, such as `flux-inferadb`, from the folder that the running
/// test was built in.
pub fn built(name: &str) -> PathBuf {
    // Cargo puts a test some folders below the programs.
    let test = std::env::current_exe().unwrap();
    let mut paths = test.ancestors().skip(2).map(|folder| folder.join(name));
    let found = paths.find(|path| path.is_file());
    found.unwrap_or_else(|| panic!("the program {name} is missing. Run `make build`."))
}
