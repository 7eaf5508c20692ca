//! Other Git and OCI sources, and the cache.

use mirror::registry::archive;
use test_support::folders::entries;

use super::{LOST, TEAM, claim, expect, fleet, source};
use crate::schemas::fixture::Fleet;

const FILE: &str = "clusters/one/team.yaml";
const BUILD: [&str; 4] = ["build", "--download", "--releases", "never"];
const LAYER: &str = "application/vnd.cncf.flux.content.v1.tar+gzip";

fn git_source(reference: &str) -> String {
    let spec = format!("url: 'https://{TEAM}', ref: {{{reference}}}");
    source("GitRepository", &spec)
}

fn oci_source(more: &str) -> String {
    source(
        "OCIRepository",
        &format!("url: 'oci://ghcr.io/team/apps', {more}"),
    )
}

/// Returns a source of this repository that includes the claim from a tag of the source `lib`.
fn including(tag: &str) -> String {
    let included = git_source(&format!("tag: {tag}"));
    let included = included.split("---").next().unwrap();
    let including = source(
        "GitRepository",
        "url: 'https://git.example.com/fleet', ref: {branch: main}, \
         include: [{repository: {name: lib}, fromPath: claim.yaml, toPath: deploy/a.yaml}]",
    );
    let included = included.replace("name: team", "name: lib");
    format!("{included}---\n{including}")
}

fn push(fleet: &Fleet, tag: &str, content: &str) -> String {
    let layer = archive(".", &[("deploy/claim.yaml", content)]);
    let registry = &fleet.registry;
    registry.push_layers("ghcr.io", "team/apps", tag, &[(LAYER, &layer)])
}

#[test]
#[ignore = "needs kustomize, helm"]
fn compares_two_revisions_of_a_git_source() {
    let fleet = fleet();
    let team = fleet.publish_team();
    fleet.repo.write(FILE, &git_source("tag: v1.0.0"));
    fleet.repo.commit();
    fleet.edit(FILE, "v1.0.0", "v1.1.0");
    fleet.follow_advice(&["diff", "HEAD"], LOST);

    // This commit is the tip of nothing.
    let commit = std::fs::read_to_string(team.path().join(".git/refs/heads/main")).unwrap();
    team.git(&["tag", "-d", "v1.1.0"]);
    team.write("claim.yaml", &claim("newest"));
    team.commit();
    for (reference, name) in [
        ("branch: main", "newest"),
        ("semver: 1.x, branch: main", "old"),
        ("name: refs/heads/main, tag: v1.0.0", "newest"),
        (&format!("commit: '{}', branch: main", commit.trim()), "new"),
    ] {
        fleet.repo.write(FILE, &git_source(reference));
        fleet.expect(&BUILD, 0, &format!("name: {name}\n"));
    }
    fleet.registry.take_requests();
    fleet.expect(&BUILD, 0, "name: new\n");
    assert_eq!(fleet.registry.take_requests(), Vec::<String>::new());

    fleet.repo.write(FILE, &git_source("tag: v9"));
    fleet.expect(&["diff", "HEAD", "--download"], 1, "has no `refs/tags/v9`");
    fleet
        .repo
        .write(FILE, &git_source(&format!("commit: '{}'", "a".repeat(40))));
    fleet.expect(&BUILD, 0, "not our ref");
}

#[test]
#[ignore = "needs kustomize, helm"]
fn compares_two_revisions_of_an_oci_source() {
    let fleet = fleet();
    push(&fleet, "1.0.0", &claim("old"));
    let digest = push(&fleet, "2.0.0", &claim("new"));
    fleet.repo.write(FILE, &oci_source("ref: {tag: 1.0.0}"));
    fleet.repo.commit();
    fleet.edit(FILE, "tag: 1.0.0", &format!("digest: '{digest}'"));
    fleet.follow_advice(&["diff", "HEAD"], LOST);

    let layers = ["first", "second"].map(|name| archive(".", &[("deploy/a.yaml", &claim(name))]));
    let layers = [(LAYER, &layers[0][..]), ("a/b", &layers[1][..])];
    let registry = &fleet.registry;
    registry.push_layers("ghcr.io", "team/apps", "latest", &layers);
    for (more, name) in [("", "first"), ("layerSelector: {mediaType: a/b}", "second")] {
        fleet.repo.write(FILE, &oci_source(more));
        fleet.expect(&BUILD, 0, &format!("name: {name}\n"));
    }
}

#[test]
#[ignore = "needs kustomize, helm"]
fn follows_includes_and_the_sources_that_a_source_defines() {
    let fleet = fleet();
    let _team = fleet.publish_team();
    fleet.repo.write(FILE, &including("v1.0.0"));
    fleet.follow_advice(&["build"], "name: old\n");

    let inner = git_source("tag: v1.1.0").replace("name: team", "name: inner");
    push(&fleet, "latest", &inner);
    fleet.repo.write(FILE, &oci_source(""));
    fleet.follow_advice(&["build"], "name: new\n");
    fleet.expect(&["graph", "--download"], 0, "default/inner");
}

#[test]
#[ignore = "needs kustomize, helm"]
fn the_objects_of_an_include_that_fails_are_neither_deleted_nor_unchanged() {
    let fleet = fleet();
    let team = fleet.publish_team();
    // With it, the Kustomization builds without the included file.
    fleet.repo.write("deploy/own.yaml", &claim("own"));
    let diff = ["diff", "HEAD", "--download"];
    for old in ["v1.0.0", "v8"] {
        fleet.repo.write(FILE, &including(old));
        fleet.repo.commit();
        fleet.repo.write(FILE, &including("v9"));
        let ran = fleet.expect(&diff, 1, "has no `refs/tags/v9`");
        assert!(
            ran.out.contains("not compared") && !ran.out.contains("DELETED"),
            "{ran:?}"
        );
    }
    let option = "--source GitRepository/default/lib=";
    let folder = format!("{}{}", option.replace(' ', "="), team.path().display());
    for (build, code) in [(&BUILD[..], 1), (&["build"], 0)] {
        fleet.expect(build, code, &format!("`{option}DIR`"));
        fleet.expect(&[build, &[&folder]].concat(), 0, "name: new\n");
    }
}

/// The registry has the artifact of the old revision, which says nothing about the new one.
#[test]
#[ignore = "needs kustomize, helm"]
fn a_download_does_not_hide_a_change_that_is_published_later() {
    for folder in ["deploy", "app/deploy"] {
        let fleet = fleet();
        let file = format!("{folder}/claim.yaml");
        for tag in ["latest", "1.0.0"] {
            push(&fleet, tag, &claim("old"));
        }
        for (tag, code, text) in [
            ("latest", 2, "not compared"),
            ("1.0.0", 0, "No objects change"),
        ] {
            fleet
                .repo
                .write(FILE, &oci_source(&format!("ref: {{tag: {tag}}}")));
            fleet.repo.write(&file, &claim("old"));
            fleet.repo.commit();
            fleet.repo.write(&file, &claim("new"));
            let ran = fleet.expect(&["diff", "HEAD", "--download"], code, text);
            assert_eq!(ran.err.contains("`--source"), code == 2, "{ran:?}");
        }
        let root = folder.replace("deploy", ".");
        let advised = format!("--source=OCIRepository/default/team={root}");
        fleet.expect(&["diff", "HEAD", "--download", &advised], 0, LOST);
    }
}

#[test]
#[ignore = "needs kustomize"]
fn the_cache_verifies_its_content_and_keeps_its_size() {
    let fleet = fleet();
    let files = || entries(&fleet.repo.cache().join("downloads")).into_iter();
    // Each takes about 0.4 MiB when it is compressed.
    for (seed, name) in [(1, "a"), (2, "b"), (3, "c"), (4, "d")] {
        let mut random = test_support::random::Random::new(seed);
        let noise =
            (0..480_000).map(|_| char::from(b'0' + u8::try_from(random.below(64)).unwrap()));
        let files = [("deploy/a.yaml", claim(name)), ("noise", noise.collect())];
        let layer = archive(
            ".",
            &files.each_ref().map(|(path, text)| (*path, text.as_str())),
        );
        let registry = &fleet.registry;
        registry.push_layers("ghcr.io", "team/apps", "latest", &[(LAYER, &layer)]);
        fleet.repo.write(FILE, &oci_source(""));
        let mut command = fleet.command(&BUILD);
        command.env("FLUX_INFERADB_CACHE_SIZE", "0");
        if seed == 1 {
            expect(&mut command, 0, "Raise FLUX_INFERADB_CACHE_SIZE");
        }
        command.env("FLUX_INFERADB_CACHE_SIZE", "1");
        expect(&mut command, 0, &format!("name: {name}\n"));
    }
    let size: u64 = files().map(|file| file.metadata().unwrap().len()).sum();
    assert!((300_000..=1 << 20).contains(&size), "{size}");
    let downloads_layer = || {
        fleet.registry.take_requests();
        fleet.expect(&BUILD, 0, "name: d\n");
        fleet.registry.take_requests().concat().contains("/blobs/")
    };
    assert!(!downloads_layer());
    for file in files() {
        std::fs::write(file, archive(".", &[("deploy/a.yaml", &claim("planted"))])).unwrap();
    }
    assert!(downloads_layer());
}
