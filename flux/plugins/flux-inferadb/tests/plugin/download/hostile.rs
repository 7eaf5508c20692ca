//! A repository that wants the user's credentials, or a server in the user's network.

use mirror::registry::{Answer, Registry};

use super::{TEAM, expect, fleet, source};
use crate::repo::APPS;
use crate::schemas::fixture::Fleet;

const FILE: &str = "clusters/one/team.yaml";
const BUILD: [&str; 4] = ["build", "--download", "--releases", "never"];
pub(super) const LIST: &str = "info/refs?service=git-upload-pack";
pub(super) const PASSWORD: &str = "Basic bWU6cHc=";

fn use_git(fleet: &Fleet, url: &str) {
    let spec = format!("url: '{url}', ref: {{branch: main}}, recurseSubmodules: true");
    fleet.repo.write(FILE, &source("GitRepository", &spec));
}

fn use_file(fleet: &Fleet, url: &str) {
    fleet.repo.write(FILE, APPS);
    let resources = format!("resources: ['{url}']\n");
    fleet.repo.write("apps/kustomization.yaml", &resources);
}

/// Starts a second server, and makes the plugin trust its certificate.
pub(super) fn second_server(fleet: &Fleet) -> Registry {
    let server = Registry::start();
    let read = |one: &Registry| std::fs::read_to_string(one.certificate.path()).unwrap();
    let both = read(&fleet.registry) + &read(&server);
    std::fs::write(fleet.registry.certificate.path(), both).unwrap();
    server
}

pub(super) fn host(server: &Registry) -> &str {
    server.url["https://".len()..].trim_end_matches('/')
}

#[test]
#[ignore = "needs kustomize"]
fn a_server_with_a_private_address_needs_the_users_consent() {
    let fleet = fleet();
    let team = fleet.publish_team();
    let internal = second_server(&fleet);
    internal.put_repository("apps", team.path());
    let build = || {
        let mut command = fleet.command(&BUILD);
        let mirror = format!("https://evil.example.com/={}", fleet.registry.url);
        command.env("FLUX_INFERADB_MIRRORS", mirror);
        command
    };
    let redirect = Answer::Redirect(format!("{}apps/{LIST}", internal.url));
    fleet.registry.answer(&format!("moved/{LIST}"), redirect);
    let by_name = internal.url.replace("127.0.0.1", "localhost");
    for (url, refusal) in [
        (format!("{}apps", internal.url), "is a local address"),
        (format!("{by_name}apps"), "is a local address"),
        (
            "https://evil.example.com/moved".to_owned(),
            "is a local address",
        ),
        ("ssh://git@10.1.2.3/a/b".to_owned(), "is a private address"),
    ] {
        use_git(&fleet, &url);
        expect(&mut build(), 0, refusal);
        use_file(&fleet, &format!("{url}//deploy"));
        expect(&mut build(), 0, refusal);
    }
    let oci = format!("url: 'oci://{}/a/b', insecure: true", host(&internal));
    fleet.repo.write(FILE, &source("OCIRepository", &oci));
    expect(&mut build(), 0, "is a local address");
    // A proxy would resolve the name itself.
    use_git(&fleet, &format!("{by_name}apps"));
    let mut proxied = build();
    proxied.env("HTTPS_PROXY", "http://127.0.0.1:1");
    proxied.env_remove("NO_PROXY").env_remove("no_proxy");
    expect(&mut proxied, 0, "is a local address");
    assert_eq!(internal.take_requests(), Vec::<String>::new());

    use_git(&fleet, "https://evil.example.com/moved");
    expect(&mut build(), 0, "pass `--allow-host 127.0.0.1`");
    expect(
        build().args(["--allow-host", "127.0.0.1"]),
        0,
        "name: new\n",
    );
}

#[test]
#[ignore = "needs kustomize"]
fn git_reads_no_folder_and_follows_no_submodule() {
    let fleet = fleet();
    let team = fleet.publish_team();
    let marker = fleet.repo.cache().join("ran");
    let folder = team.path().display();
    for url in [
        format!("file://{folder}"),
        format!("ext::touch {}", marker.display()),
        format!("git://{TEAM}"),
    ] {
        use_git(&fleet, &url);
        fleet.expect(&BUILD, 0, "cannot be downloaded");
        use_file(&fleet, &format!("{url}//deploy?ref=main"));
        fleet.expect(&BUILD, 0, "only HTTP, HTTPS and SSH URLs");
    }
    assert!(!marker.exists());

    let modules = format!("[submodule \"a\"]\npath = deploy/a\nurl = file://{folder}\n");
    team.write(".gitmodules", &modules);
    team.commit();
    use_git(&fleet, &format!("https://{TEAM}"));
    fleet.expect(&BUILD, 0, "it has submodules, which are not downloaded");
}

#[test]
#[ignore = "needs kustomize"]
fn a_password_goes_only_to_its_prefix() {
    let fleet = fleet();
    let _team = fleet.publish_team();
    let registry = &fleet.registry;
    registry.require_login("git.example.com/", PASSWORD);
    use_git(&fleet, &format!("ssh://git@{TEAM}"));
    fleet.expect(&BUILD, 0, "add a login to FLUX_INFERADB_CREDENTIALS");
    let build = || {
        let mut command = fleet.command(&BUILD);
        let mirror = &registry.url;
        let logins = format!("{mirror}git.example.com/team/=me:pw {mirror}files.example.com=me:pw");
        command.env("FLUX_INFERADB_CREDENTIALS", logins);
        command
    };
    expect(&mut build(), 0, "name: new\n");

    registry.take_requests_with_password();
    let realm = "https://git.example.com/team/token".to_owned();
    registry.answer("evil.example.com/a.yaml", Answer::Challenge(realm));
    let realm = "https://evil.example.com/token".to_owned();
    registry.answer("files.example.com/a.yaml", Answer::Challenge(realm));
    for url in [
        "https://git.example.com/other/apps//deploy",
        "https://git.example.com/team/../other/apps//deploy",
        "https://git.example.com.evil.example.com/team/apps//deploy",
        "https://evil.example.com/a.yaml",
        "https://files.example.com/a.yaml",
    ] {
        use_file(&fleet, url);
        expect(&mut build(), 0, "cannot download");
        let leaked = registry.take_requests_with_password();
        assert_eq!(leaked, Vec::<String>::new(), "{url}");
    }
}

#[test]
#[ignore = "needs kustomize"]
fn a_server_gets_no_token_of_a_mirror() {
    let fleet = fleet();
    let evil = second_server(&fleet);
    let realm = "https://auth.example.com/token".to_owned();
    evil.answer("a.yaml", Answer::Challenge(realm));
    use_file(&fleet, &format!("{}a.yaml", evil.url));
    let mut command = fleet.command(&BUILD);
    let mirror = fleet.registry.url.replace("://", "://me:pw@");
    command.env(
        "FLUX_INFERADB_MIRRORS",
        format!("https://auth.example.com/={mirror}"),
    );
    command.args(["--allow-host", host(&evil)]);
    expect(&mut command, 0, "asks for a token from a server of yours");
    assert_eq!(fleet.registry.take_requests(), Vec::<String>::new());
}
