//! Archives, checksums and the plugin's manifest.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::{Value as Json, json};
use sha2::{Digest as _, Sha256};
use test_support::folders::names;

use super::fixture::{ELF_AMD64, Fixture, MACH_O_ARM64, PLUGIN, PROVIDER, VERSION, exe_amd64};
use crate::checkout::read;
use crate::task::{fails, succeeds};

const LICENSES: &str = "THIRD-PARTY-LICENSES.yaml";
const MANIFEST: &str = "release/plugin/inferadb.yaml";

fn manifest(fixture: &Fixture) -> Json {
    serde_saphyr::from_str(&fixture.text(MANIFEST)).unwrap()
}

fn sha256(path: &Path) -> String {
    Sha256::digest(fs::read(path).unwrap())
        .iter()
        .map(|byte| format!("{byte:02x}"))
        .collect()
}

fn checksums(folder: &Path, files: &[String]) -> String {
    files
        .iter()
        .map(|file| format!("{}  {file}\n", sha256(&folder.join(file))))
        .collect()
}

/// Returns the name and the mode of each file.
fn zip_entries(path: &Path) -> Vec<(String, u32)> {
    let mut archive = zip::ZipArchive::new(fs::File::open(path).unwrap()).unwrap();
    let count = archive.len();
    let entry = |index| {
        let file = archive.by_index(index).unwrap();
        (
            String::from_utf8(file.name_raw().to_vec()).unwrap(),
            file.unix_mode().unwrap() & 0o777,
        )
    };
    (0..count).map(entry).collect()
}

/// Returns the entries of an archive with one program.
fn with_notices(program: String) -> Vec<(String, u32)> {
    let notices = ["LICENSE", "NOTICE", LICENSES].map(|name| (name.to_owned(), 0o644));
    notices.into_iter().chain([(program, 0o755)]).collect()
}

/// Flux 2.9 and its catalog refuse other fields and other spellings.
#[test]
fn packages_the_plugin_for_each_platform_with_checksums_and_manifest() {
    let fixture = Fixture::with_three_platforms();
    succeeds(
        fixture
            .package()
            .args(["--repository", "https://example.com/a/b"]),
    );
    let folder = fixture.path("release/plugin");
    let file = |end: &str| format!("{PLUGIN}_{VERSION}_{end}");
    let archives = [
        "darwin_arm64.tar.gz",
        "linux_amd64.tar.gz",
        "windows_amd64.zip",
    ]
    .map(file);
    let modules = [format!("inferadb-modules_{VERSION}.tar.gz")];
    assert_eq!(
        names(&folder),
        [
            &[file("checksums.txt")],
            &archives[..],
            &modules,
            &["inferadb.yaml".to_owned(), "install.sh".to_owned()]
        ]
        .concat()
    );
    assert_eq!(
        fs::read_to_string(folder.join(file("checksums.txt"))).unwrap(),
        checksums(
            &folder,
            &[&archives[..], &modules, &["install.sh".to_owned()]].concat()
        )
    );

    let download = |os: &str, arch: &str, archive: &str| {
        let url = format!("https://example.com/a/b/releases/download/v{VERSION}/{archive}");
        json!({"os": os, "arch": arch, "url": url, "checksum": format!("sha256:{}", sha256(&folder.join(archive)))})
    };
    let platforms = [
        download("darwin", "arm64", &archives[0]),
        download("linux", "amd64", &archives[1]),
        download("windows", "amd64", &archives[2]),
    ];
    let manifest = manifest(&fixture);
    let expected = json!({
        "apiVersion": "cli.fluxcd.io/v1beta1",
        "kind": "Plugin",
        "name": "inferadb",
        "description": manifest["description"].as_str().unwrap(),
        "homepage": "https://example.com/a/b",
        "source": "https://example.com/a/b",
        "bin": PLUGIN,
        "versions": [{"version": VERSION, "platforms": platforms}],
    });
    assert_eq!(manifest, expected);

    assert_eq!(
        zip_entries(&folder.join(&archives[2])),
        with_notices(format!("{PLUGIN}.exe"))
    );
    succeeds(
        Command::new("tar")
            .args(["-xzf", &archives[0]])
            .current_dir(&folder),
    );
    assert_eq!(fs::read(folder.join(PLUGIN)).unwrap(), MACH_O_ARM64);
    assert_eq!(fixture.text("release/plugin/LICENSE"), read("LICENSE"));
    assert_eq!(
        fixture.text(&format!("release/plugin/{LICENSES}")),
        "of the crates"
    );
}

#[test]
fn packages_the_provider_for_the_registries_and_replaces_the_last_release() {
    let fixture = Fixture::with_three_platforms();
    let file = |end: &str| format!("{PROVIDER}_{VERSION}_{end}");
    fixture.write(
        &format!("release/provider/{}", file("SHA256SUMS.sig")),
        "of other checksums",
    );
    succeeds(&mut fixture.package());
    let folder = fixture.path("release/provider");
    let files = [
        "SHA256SUMS",
        "darwin_arm64.zip",
        "linux_amd64.zip",
        "manifest.json",
    ]
    .map(file);
    assert_eq!(names(&folder), files);
    assert_eq!(
        fs::read_to_string(folder.join(&files[0])).unwrap(),
        checksums(&folder, &files[1..])
    );
    assert_eq!(
        zip_entries(&folder.join(&files[1])),
        with_notices(format!("{PROVIDER}_v{VERSION}"))
    );
    let registry: Json =
        serde_json::from_slice(&fs::read(folder.join(&files[3])).unwrap()).unwrap();
    assert_eq!(
        registry,
        json!({"version": 1, "metadata": {"protocol_versions": ["5.0"]}})
    );
    assert_eq!(
        manifest(&fixture)["source"],
        "https://github.com/inferadb/deploy"
    );
}

#[test]
fn creates_identical_files_from_identical_programs() {
    let one = Fixture::with_three_platforms();
    let two = Fixture::with_three_platforms();
    for program in [PROVIDER, PLUGIN] {
        let file = fs::File::options()
            .append(true)
            .open(two.path("programs/linux_amd64").join(program))
            .unwrap();
        file.set_modified(std::time::UNIX_EPOCH).unwrap();
    }
    succeeds(one.package().env("TZ", "UTC"));
    succeeds(two.package().env("TZ", "Asia/Tokyo"));
    for folder in ["release/provider", "release/plugin"] {
        let one = one.path(folder);
        let two = two.path(folder);
        assert_eq!(checksums(&one, &names(&one)), checksums(&two, &names(&two)));
    }
}

#[test]
fn keeps_earlier_versions_with_the_newest_first_and_prereleases_last() {
    let fixture = Fixture::with_three_platforms();
    succeeds(&mut fixture.package());
    let mut previous = manifest(&fixture);
    let own = previous["versions"][0].to_string();
    let release =
        |version: &str| serde_json::from_str::<Json>(&own.replace(VERSION, version)).unwrap();
    previous["versions"] =
        json!(["99.0.0-rc.9", "0.0.9", "99.1.0", "0.0.10", "99.0.0-rc.10"].map(release));
    succeeds(
        fixture
            .package()
            .arg("--previous")
            .arg(fixture.write("previous.yaml", previous.to_string())),
    );
    let mut expected = vec!["99.1.0", "0.0.10", "0.0.9", "99.0.0-rc.10", "99.0.0-rc.9"];
    expected.insert(if VERSION.contains('-') { 5 } else { 1 }, VERSION);
    let expected: Vec<Json> = expected.into_iter().map(release).collect();
    assert_eq!(manifest(&fixture)["versions"], json!(expected));
}

#[test]
fn refuses_invalid_options_and_writes_nothing() {
    let fixture = Fixture::with_three_platforms();
    succeeds(&mut fixture.package());
    let same = fixture.write("same.yaml", fixture.text(MANIFEST));
    let other = fixture.write("other.yaml", "kind: ConfigMap\n");
    fs::remove_dir_all(fixture.path("release")).unwrap();
    for (option, value, message) in [
        ("--tag", VERSION, "Use the tag"),
        ("--tag", "v1", "Use the tag"),
        ("--tag", "v99.0.0", "Cargo.toml has the version"),
        ("--repository", "http://example.com/a", "https://"),
        ("--repository", "https://example.com/a/", "without a slash"),
        ("--previous", other.to_str().unwrap(), "not a manifest"),
        (
            "--previous",
            same.to_str().unwrap(),
            "already has the version",
        ),
        ("--public-key", other.to_str().unwrap(), "not a public key"),
    ] {
        fails(fixture.package().args([option, value]), message);
        assert!(!fixture.path("release").exists(), "{option} {value}");
    }
}

#[test]
fn refuses_missing_and_misplaced_programs_and_writes_nothing() {
    fails(&mut Fixture::empty().package(), "cargo xtask release build");
    let fixture = Fixture::with_three_platforms();
    fs::remove_file(fixture.path("licenses.yaml")).unwrap();
    fails(&mut fixture.package(), "make licenses");
    for (platform, program, content, message) in [
        ("linux_arm64", PLUGIN, ELF_AMD64, "does not exist"),
        (
            "linux_arm64",
            PROVIDER,
            ELF_AMD64,
            "is a program for linux_amd64",
        ),
        (
            "darwin_amd64",
            PROVIDER,
            MACH_O_ARM64,
            "is a program for darwin_arm64",
        ),
        (
            "windows_arm64",
            "flux-inferadb.exe",
            &exe_amd64(),
            "is a program for windows_amd64",
        ),
        (
            "linux_amd64",
            PLUGIN,
            b"#!/bin/sh",
            "not a program for a known platform",
        ),
        (
            "linux_amd64",
            PLUGIN,
            b"\x7fELF",
            "not a program for a known platform",
        ),
        (
            "windows_amd64",
            "flux-inferadb.exe",
            b"MZ",
            "not a program for a known platform",
        ),
        ("linux_riscv64", PLUGIN, ELF_AMD64, "is not a platform"),
    ] {
        let fixture = Fixture::with_three_platforms();
        fixture.write(&format!("programs/{platform}/{program}"), content);
        fails(&mut fixture.package(), message);
        assert!(!fixture.path("release").exists(), "{platform}/{program}");
    }
}

#[test]
#[ignore = "needs terraform"]
fn terraform_fetches_all_modules_of_a_region_from_one_small_archive() {
    let fixture = Fixture::with_three_platforms();
    succeeds(&mut fixture.package());
    let archive = fixture.path(&format!("release/plugin/inferadb-modules_{VERSION}.tar.gz"));
    let source = format!(
        "file://{}//terraform/modules/platform?checksum=sha256:{}",
        archive.display(),
        sha256(&archive)
    );
    fixture.write(
        "main.tf",
        format!("module \"a\" {{ source = \"{source}\" }}"),
    );
    let mut get = Command::new(test_support::program("terraform"));
    succeeds(get.arg("get").current_dir(fixture.path("")));

    let files = test_support::folders::files_below(&fixture.path(".terraform"));
    assert!(
        files
            .iter()
            .any(|file| file.ends_with("talos/patches/common/sysctls.yaml"))
    );
    let size: u64 = files
        .iter()
        .map(|file| file.metadata().unwrap().len())
        .sum();
    assert!(size <= 2_000_000, "{size}");
}
