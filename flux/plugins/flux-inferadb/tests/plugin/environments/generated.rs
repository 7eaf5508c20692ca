//! No file has two owners, and `validate` finds each generated file that is not as it should be.

use test_support::folders::names;

use super::user::User;

const FILE: &str = "environments/qa.yaml";

#[test]
#[ignore = "needs kustomize"]
fn init_keeps_what_the_user_wrote() {
    let user = User::new();
    user.repo.write(".gitignore", "!kubeconfig.md\n");
    user.repo.write(".flux-inferadb.yaml", "strict: false\n");
    let command = format!("qa {} --region eu-central-1", user.answers("staging"));
    user.init(&command);
    assert!(user.files().len() <= 32, "{:#?}", user.files().keys());
    assert!(user.read(".gitignore").contains("*.tfstate\n"));
    assert!(
        user.read(".gitignore")
            .ends_with("\n!kubeconfig.md\n!providers_override.tf\n")
    );
    assert_eq!(user.read(".flux-inferadb.yaml"), "strict: false\n");

    user.edit(FILE, "dashboard: 1", "dashboard: 1 # ask Kim");
    let before = user.read(FILE);
    assert_eq!(user.init(&command), "All files of qa are up to date.\n");
    user.init("qa --set replicas.dashboard=3");
    assert_eq!(user.read(FILE), before.replace("1 # ask", "3 # ask"));

    user.repo
        .write("terraform/environments/qa/dub1/main.tf", "# mine\n");
    user.refuses("qa --region eu-west-1", "was not generated");
    user.refuses(
        &format!(
            "other {} --region eu-central-1 --set cluster_prefix=qa",
            user.answers("trial")
        ),
        "belongs to the environment qa",
    );
    user.refuses("qa --set domain=", "needs a key and a value");
    user.refuses("qa --profile production", "has another profile");
    user.refuses("q", "Use one of: qa.");
    user.refuses("../qa --profile dev", "not a valid name");
    user.edit(FILE, "\nemail:", "\nemial:");
    user.refuses("qa", "unknown key `emial`");
}

#[test]
#[ignore = "needs kustomize"]
fn init_follows_no_link() {
    let user = User::new();
    let outside = tempfile::tempdir().unwrap();
    std::os::unix::fs::symlink(outside.path(), user.repo.path().join("terraform")).unwrap();
    user.refuses(&format!("qa {}", user.answers("dev")), "link");
    assert_eq!(names(outside.path()), [""; 0]);
}

#[test]
#[ignore = "needs kustomize"]
fn validate_reports_stale_missing_and_obsolete_files() {
    let user = User::with("trial");
    user.repo
        .write(".flux-inferadb.yaml", "vars: [inferadb:bootstrap]\n");
    let reports = |expected: &[(&str, &str)]| {
        let ran = user.run("validate --releases never");
        assert_eq!(ran.code, 1, "{ran:?}");
        for (file, message) in expected {
            let is_finding = |line: &str| line.starts_with(file) && line.contains(message);
            assert!(ran.out.lines().any(is_finding), "{file}: {}", ran.out);
        }
    };
    user.edit("flux/clusters/qa-fra1/cluster-settings.yaml", "8Gi", "9Gi");
    user.edit(FILE, "provider: github", "provider: gitlab");
    user.edit(
        "terraform/environments/qa/fra1/main.tf",
        "t3.xlarge",
        "t3.large",
    );
    user.repo.remove("terraform/accounts/qa/backend.tf");
    reports(&[
        (
            "flux/clusters/qa-fra1/cluster-settings.yaml",
            "does not match",
        ),
        ("terraform/environments/qa/fra1/main.tf", "does not match"),
        (FILE, "`terraform/accounts/qa/backend.tf` is missing"),
        (".github/workflows/inferadb-qa.yaml", "no longer needs"),
    ]);
    user.init("qa");
    user.succeeds("validate --releases never");

    user.edit(FILE, "volume_size: 8Gi", "volume_size: 7Gi");
    reports(&[(FILE, "`database.volume_size` can only grow")]);
    user.edit(FILE, "\n", "\nsize: small\n");
    reports(&[("environments/qa.yaml:2:", "unknown key `size`")]);
    user.repo.remove(FILE);
    reports(&[("terraform/accounts/qa/main.tf", "which does not exist")]);
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn a_new_repository_of_each_profile_is_valid() {
    for profile in ["dev", "trial", "staging", "production"] {
        User::with(profile).validates();
    }
}

#[test]
#[ignore = "needs kustomize"]
fn init_accepts_the_url_that_gitlab_shows_and_says_what_ci_needs() {
    let user = User::with("trial");
    let ran = user.run("init qa --no-lock --ci gitlab --git-url git@gitlab.com:acme/infra.git");
    assert_eq!(
        user.yaml(FILE)["git_url"],
        "ssh://git@gitlab.com/acme/infra.git"
    );
    assert!(
        ran.err.contains("`ci.runner`") && !ran.err.contains("`include`"),
        "{ran:?}"
    );
    user.repo.write(".gitlab-ci.yml", "stages: [test]\n");
    let ran = user.run("init qa --no-lock --set ci.deploy=true");
    assert!(
        ran.err.contains("protect the repository") && ran.err.contains("`include`"),
        "{ran:?}"
    );
}

#[test]
fn subnet_routers_get_a_machine_type_that_their_region_offers() {
    let user = User::new();
    let options = "--region me-central-1 --region-name dxb1 --backup-replica-region eu-central-1";
    user.init(&format!("qa {} {options}", user.answers("staging")));
    let root = user.read("terraform/environments/qa/dxb1/main.tf");
    assert!(root.contains(r#""m6g.medium""#), "{root}");
}

/// Otherwise, the first push would fail.
#[test]
#[ignore = "needs kustomize"]
fn init_proposes_ci_only_if_the_jobs_can_install_the_release() {
    let user = User::new();
    let answers = user.answers("trial").replace("--ci github", "");
    let ran = user.run(&format!("init qa --no-lock {answers}"));
    assert!(ran.code == 0 && ran.err.contains("no jobs"), "{ran:?}");
    assert!(user.yaml(FILE)["ci"].is_null());

    let published = format!(
        "--set release.downloads=https://example.com --set release.installer_sha256={}",
        "a".repeat(64)
    );
    for (name, options) in [("a", published.as_str()), ("b", "--set ci.runner=mine")] {
        user.init(&format!("{name} {answers} {options}"));
        user.read(&format!(".github/workflows/inferadb-{name}.yaml"));
    }
}

#[test]
#[ignore = "needs kustomize"]
fn renovate_finds_the_release_and_talos_unless_the_user_has_a_configuration() {
    let user = User::with("trial");
    let config = user.yaml("renovate.json");
    let file = user.read(FILE);
    let version = |manager: &serde_json::Value| {
        let pattern = regex::Regex::new(manager["matchStrings"][0].as_str().unwrap()).unwrap();
        pattern.captures(&file).unwrap()["currentValue"].to_owned()
    };
    let managers = config["customManagers"].as_array().unwrap();
    let settings = user.yaml(FILE);
    assert_eq!(
        managers.iter().map(version).collect::<Vec<_>>(),
        [&settings["release"]["version"], &settings["talos_version"]]
            .map(|it| it.as_str().unwrap())
    );

    // Renovate reads only the first configuration that it finds.
    user.repo.remove("renovate.json");
    user.repo.write(".github/renovate.json5", "{}");
    assert_eq!(user.init("qa"), "All files of qa are up to date.\n");
}
