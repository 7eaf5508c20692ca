//! `scripts/set-name.sh` and `scripts/set-release.sh`, in a copy of the repository.

use std::fs;
use std::path::Path;
use std::process::Command;

use test_support::program;

use crate::checkout::{Checkout, git, read};
use crate::task::{fails, succeeds};

/// In parts, so that the scripts do not change this file.
const NAME: &str = concat!("Ac", "me/platform");
const ADDRESS: &str = concat!("ac", "me/inferadb");

/// Formatting all crates would take most of the test's time. `curl` answers with a list of
/// checksums, which has the archive that the script looks for, for both architectures.
const SHELL: &str = r#"cargo() { [ "$1" = fmt ] || command cargo --offline "$@"; }
curl() { [ -z "${OFFLINE:-}" ] && printf '%064d  %s\n' 1 other.zip 2 "${archive/arm64/amd64}" 2 "${archive/amd64/arm64}" >"${*: -2:1}"; }
export -f cargo curl
exec bash "$@""#;

fn script(checkout: &Checkout, arguments: &[&str]) -> Command {
    let mut command = Command::new("bash");
    command.args(["-c", SHELL, "-"]).args(arguments);
    command.current_dir(checkout.path());
    command
}

fn renamed() -> Checkout {
    let checkout = Checkout::new();
    git(checkout.path(), &["add", "--intent-to-add", "."]);
    succeeds(&mut script(&checkout, &["scripts/set-name.sh", NAME]));
    checkout
}

#[track_caller]
fn assert_no_match(checkout: &Checkout, arguments: &[&str]) {
    let mut grep = Command::new("git");
    grep.args(["grep", "-nIE"]).args(arguments);
    let output = grep.current_dir(checkout.path()).output().unwrap();
    let lines = String::from_utf8_lossy(&output.stdout);
    assert_eq!(output.status.code(), Some(1), "{lines}");
}

#[test]
fn two_commands_leave_no_old_name_and_no_claim_that_nothing_is_published() {
    let checkout = renamed();
    let text = |file: &str| fs::read_to_string(checkout.path().join(file)).unwrap();
    let address = read("provider/package/address");
    for old in ["inferadb/deploy([^a-z]|$)", address.trim(), "ghcr.io/Acme"] {
        assert_no_match(&checkout, &[old, "--", ":!*/release/preparation.rs"]);
    }
    assert_eq!(text("provider/package/address").trim(), ADDRESS);
    let mut invalid = script(&checkout, &["scripts/set-name.sh", "platform"]);
    fails(&mut invalid, "OWNER/REPOSITORY");
    let mut ambiguous = script(&checkout, &["scripts/set-name.sh", ADDRESS]);
    fails(&mut ambiguous, "Rename the repository");
    assert!(text("docs/site/book.toml").contains("site-url = \"/platform/\""));

    let set = |version| script(&checkout, &["scripts/set-release.sh", version]);
    fails(&mut set("1.0"), "not a version");
    fails(set("97.0.0").env("OFFLINE", "1"), "Cannot get the checksum");
    assert!(!text("Cargo.toml").contains("97.0.0"));
    for version in ["98.0.0", "99.0.0-rc.1", "99.0.0", "99.0.0"] {
        succeeds(&mut set(version));
    }
    let claims = "(There|and there) is no (published )?release|[Nn]o release (yet|has been)|\
                  not been published|provider is (in no|not in a) registry";
    assert_no_match(&checkout, &[claims, "--", "*.md", "*.md.tmpl"]);
    assert_no_match(
        &checkout,
        &[r#""(~> 98\.0|98\.0\.0)"|inferadb ~> 98"#, "--", ":!*.rs"],
    );
    assert!(text("Cargo.lock").contains("name = \"xtask\"\nversion = \"99.0.0\""));
    assert_eq!(text("CHANGELOG.md").matches("\n## 99.0.0").count(), 1);
    assert!(text("CHANGELOG.md").contains("\n## 99.0.0 ("));
    let recorded = format!("\n{:064}  ", 2);
    assert_eq!(text("scripts/ci-tools.sh").matches(&recorded).count(), 8);
    let releases = format!("published_releases='https://github.com/{NAME}/releases/download'");
    assert!(text("scripts/install.sh").contains(&releases));
}

/// Installs as a build of the checkout, whose programs are never started.
const INSTALL: &str = r#"cargo() { :; }; strip() { touch "$2"; }; export -f cargo strip
FROM=source bash scripts/install.sh"#;

/// Every version that a release accepts can be initialized with the modules and the examples of
/// that release. The address has no host, so each tool looks below that of its own registry.
fn initializes_each_version(tool: &Path) {
    let checkout = renamed();
    for version in ["0.1.0-rc.1", "1.0.0"] {
        succeeds(&mut script(&checkout, &["scripts/set-release.sh", version]));
        let home = tempfile::tempdir().unwrap();
        let run = |program: &Path, arguments: &[&str], folder: &Path| {
            let mut command = Command::new(program);
            command.args(arguments).current_dir(folder).env_clear();
            command.envs([("PATH", "/usr/bin:/bin"), ("CHECKPOINT_DISABLE", "1")]);
            succeeds(command.env("HOME", home.path()))
        };
        run(Path::new("bash"), &["-c", INSTALL], checkout.path());

        // Each file or page that requires the provider becomes a module of one root.
        let source = format!("source *= \"{ADDRESS}\"");
        let files = git(
            checkout.path(),
            &["grep", "-l", &source, "--", "*.tf", "*.md"],
        );
        let constraint = format!(r#""{ADDRESS}",?\s+version\s*=\s*("[^"]+")"#);
        let constraint = regex_lite::Regex::new(&constraint).unwrap();
        let require = |version: &str| {
            let entry = format!("inferadb = {{ source = \"{ADDRESS}\", version = {version} }}");
            format!("terraform {{\nrequired_providers {{\n{entry}\n}}\n}}\n")
        };
        let mut root = require(&format!("\"{version}\""));
        for (index, file) in files.lines().enumerate() {
            let text = fs::read_to_string(checkout.path().join(file)).unwrap();
            let Some(found) = constraint.captures(&text) else {
                panic!("{file} needs a `version`, or it cannot select a release candidate");
            };
            let folder = home.path().join(format!("m{index}"));
            fs::create_dir(&folder).unwrap();
            fs::write(folder.join("main.tf"), require(&found[1])).unwrap();
            root += &["module \"m", "\" { source = \"./m", "\" }\n"].join(&index.to_string());
        }
        assert!(root.matches("module ").count() > 10, "{root}");
        fs::write(home.path().join("main.tf"), root).unwrap();
        let output = run(tool, &["init", "-no-color"], home.path());
        assert!(
            output.contains(&format!("{ADDRESS} v{version}")),
            "{output}"
        );
    }
}

#[test]
#[ignore = "needs terraform"]
fn terraform_initializes_a_release_candidate_and_a_major_version() {
    initializes_each_version(&program("terraform"));
}

#[test]
#[ignore = "needs tofu"]
fn opentofu_initializes_a_release_candidate_and_a_major_version() {
    initializes_each_version(&program("tofu"));
}
