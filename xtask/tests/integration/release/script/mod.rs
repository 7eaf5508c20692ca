//! `scripts/install.sh` installs a packaged release from a server on loopback, and builds only if
//! there is none.

mod builds;

use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;
use std::{env, fs};

use serde_json::Value as Json;
use test_server::Response;
use test_support::folders::names;
use test_support::repository;

use super::fixture::{ELF_AMD64, Fixture, MACH_O_ARM64, PLUGIN, PROVIDER, VERSION};
use super::signing_key::SigningKey;
use crate::task::{fails, succeeds, xtask};

const RELEASES: &str = "home/.local/share/inferadb/releases";
const EARLIER_CLOUDS: &str = "home/.local/share/inferadb/clouds";

/// Records its arguments, and writes the programs of a build.
const CARGO: &str = r#"#!/bin/sh
echo "$*" >>"$CARGO_TARGET_DIR.log"
case "$*" in *--release*) profile=release ;; *) profile=debug ;; esac
mkdir -p "$CARGO_TARGET_DIR/$profile"
for program in flux-inferadb terraform-provider-inferadb; do echo "$profile with symbols" >"$CARGO_TARGET_DIR/$profile/$program"; done
"#;

/// Takes `-o OUTPUT PROGRAM`.
const STRIP: &str = r#"#!/bin/sh
sed 's/ with symbols//' "$3" >"$2"
"#;

/// A release for `linux_amd64` and `darwin_arm64`, and a server with GitHub's paths.
struct Release {
    fixture: Fixture,
    key: SigningKey,
    url: String,
}

impl Release {
    fn serve() -> Self {
        let fixture = Fixture::with_three_platforms();
        let key = SigningKey::generate("rsa2048");
        succeeds(fixture.package().arg("--public-key").arg(key.public()));
        succeeds(&mut key.sign(&fixture));
        let root = fixture.path("release");
        let address = test_server::serve(move |request| {
            let path = &request.path;
            let file = ["plugin", "provider"].into_iter().find_map(|folder| {
                let name = path.strip_prefix(&format!("/v{VERSION}/"))?;
                fs::read(root.join(folder).join(name)).ok()
            });
            let status = if path.starts_with("/outage/") {
                503
            } else {
                file.as_ref().map_or(404, |_| 200)
            };
            Response::new(status, file.unwrap_or_default())
        });
        let url = format!("http://{address}");
        Self { fixture, key, url }
    }

    /// Returns the command that installs into the folder `my programs`, on a machine for which
    /// `uname` prints these words.
    fn command(&self, [system, machine]: [&str; 2]) -> Command {
        let uname =
            format!("#!/bin/sh\nif [ \"$1\" = -s ]; then echo {system}; else echo {machine}; fi\n");
        // A child process writes them: a file that this process has open for writing cannot be run
        // by another test's child.
        for (name, text) in [("cargo", CARGO), ("strip", STRIP), ("uname", &uname)] {
            let draft = self.fixture.write("bin/draft", text);
            succeeds(
                Command::new("install")
                    .arg(draft)
                    .arg(self.fixture.path("bin").join(name)),
            );
        }
        let mut command = Command::new(repository().join("scripts/install.sh"));
        command
            .arg("my programs")
            .current_dir(self.fixture.path(""))
            .env_clear();
        command.env(
            "PATH",
            format!(
                "{}:{}",
                self.fixture.path("bin").display(),
                env::var("PATH").unwrap()
            ),
        );
        command
            .env("HOME", self.fixture.path("home"))
            .env("INFERADB_RELEASES", &self.url)
            .env("INFERADB_SIGNING_KEY", self.key.public())
            .env("CARGO_TARGET_DIR", self.fixture.path("target"));
        command
    }

    fn install(&self) -> Command {
        self.command(["Linux", "x86_64"])
    }

    fn installed(&self) -> Vec<(String, Vec<u8>)> {
        let folder = self.fixture.path("my programs");
        names(&folder)
            .into_iter()
            .map(|name| (name.clone(), fs::read(folder.join(name)).unwrap()))
            .collect()
    }

    fn description(&self, name: &str) -> Json {
        serde_json::from_str(
            &self
                .fixture
                .text(&format!("{RELEASES}/{name}/release.json")),
        )
        .unwrap()
    }

    fn cargo_calls(&self) -> Vec<String> {
        fs::read_to_string(self.fixture.path("target.log"))
            .unwrap_or_default()
            .lines()
            .map(str::to_owned)
            .collect()
    }
}

fn both(content: &[u8]) -> [(String, Vec<u8>); 2] {
    [PLUGIN, PROVIDER].map(|name| (name.to_owned(), content.to_owned()))
}

#[test]
#[ignore = "needs gpg, unzip"]
fn installs_the_release_for_the_platform_without_rust() {
    let release = Release::serve();
    for (machine, program) in [
        (["Linux", "x86_64"], ELF_AMD64),
        (["Darwin", "arm64"], MACH_O_ARM64),
    ] {
        succeeds(&mut release.command(machine));
        assert_eq!(release.installed(), both(program));
        let for_terraform = format!("home/.terraform.d/inferadb/{PROVIDER}_v{VERSION}");
        assert_eq!(
            fs::read(release.fixture.path(&for_terraform)).unwrap(),
            program
        );
    }
    assert_eq!(
        fs::metadata(release.fixture.path("my programs").join(PROVIDER))
            .unwrap()
            .permissions()
            .mode()
            & 0o777,
        0o755
    );
    assert_eq!(release.cargo_calls(), [] as [String; 0]);
}

#[test]
#[ignore = "needs gpg, unzip"]
fn a_damaged_release_or_an_outage_changes_nothing() {
    let release = Release::serve();
    for program in [PLUGIN, PROVIDER] {
        release
            .fixture
            .write(&format!("my programs/{program}"), "earlier");
    }
    for (folder, extension, program) in
        [("plugin", "tar.gz", PLUGIN), ("provider", "zip", PROVIDER)]
    {
        let path = |platform: &str| {
            release.fixture.path(&format!(
                "release/{folder}/{program}_{VERSION}_{platform}.{extension}"
            ))
        };
        let archive = path("linux_amd64");
        let original = fs::read(path("linux_amd64")).unwrap();
        // A valid archive with the right file names.
        fs::copy(path("darwin_arm64"), &archive).unwrap();
        fails(
            &mut release.install(),
            "does not have the checksum of the release",
        );
        fs::remove_file(&archive).unwrap();
        fails(&mut release.install(), "lacks");
        fs::write(&archive, original).unwrap();
    }
    fails(
        release
            .install()
            .env("INFERADB_RELEASES", format!("{}/outage", release.url)),
        "503. Try again",
    );
    fails(
        release
            .install()
            .env("INFERADB_RELEASES", "http://127.0.0.1:1"),
        "no answer. Try again",
    );
    release.fixture.write(
        &format!("release/provider/{PROVIDER}_{VERSION}_SHA256SUMS"),
        "<html>Log in to the proxy</html>",
    );
    fails(&mut release.install(), "has no checksums");
    assert_eq!(release.installed(), both(b"earlier"));
    assert_eq!(names(&release.fixture.path("home")), [".local"]);
    assert_eq!(names(&release.fixture.path(RELEASES)), [] as [String; 0]);
    assert_eq!(release.cargo_calls(), [] as [String; 0]);
}

#[test]
#[ignore = "needs gpg, unzip"]
fn whoever_controls_the_server_cannot_install_other_programs() {
    let release = Release::serve();
    let fixture = &release.fixture;
    let signatures = [
        format!("release/plugin/{PLUGIN}_{VERSION}_checksums.txt.sig"),
        format!("release/provider/{PROVIDER}_{VERSION}_SHA256SUMS.sig"),
    ];
    let read = |file: &String| fs::read(fixture.path(file)).unwrap();
    let earlier = signatures.each_ref().map(read);
    for program in [PLUGIN, PROVIDER] {
        let other = [ELF_AMD64, b" with a back door"].concat();
        fixture.write(&format!("programs/linux_amd64/{program}"), other);
    }
    succeeds(&mut fixture.package());
    succeeds(&mut SigningKey::generate("rsa2048").sign(fixture));
    let foreign = signatures.each_ref().map(read);

    // Each file alone must be enough to stop the installation.
    for ((file, earlier), foreign) in signatures.iter().zip(earlier).zip(foreign) {
        succeeds(&mut release.key.sign(fixture));
        for signature in [earlier, foreign, Vec::new()] {
            fixture.write(file, signature);
            fails(&mut release.install(), "is not signed with the key");
        }
        fs::remove_file(fixture.path(file)).unwrap();
        fails(&mut release.install(), "has no signature");
    }
    assert!(release.installed().is_empty() && release.cargo_calls().is_empty());
}

#[test]
#[ignore = "needs gpg, unzip"]
fn builds_the_default_clouds_if_there_is_no_release() {
    let release = Release::serve();
    let programs = format!("--bin {PLUGIN} --bin {PROVIDER} --no-default-features");
    let clouds = format!("--features {PROVIDER}/digitalocean --features {PROVIDER}/docker");

    fails(
        release.command(["Linux", "aarch64"]).env("FROM", "release"),
        "no release",
    );
    fails(
        release
            .install()
            .env("FROM", "source")
            .env("CLOUDS", "azure"),
        "`azure` is not a cloud",
    );
    succeeds(&mut release.command(["Linux", "aarch64"]));
    assert_eq!(
        release.cargo_calls(),
        [format!("build --locked --workspace {programs} {clouds}")]
    );
    assert_eq!(release.installed(), both(b"debug\n"));

    // A released plugin must not be combined with a built provider.
    fs::remove_dir_all(release.fixture.path("release/provider")).unwrap();
    fails(release.install().env("OPTIMIZE", "yes"), "Use `1` or `0`");
    succeeds(release.install().env("CLOUDS", "aws").env("OPTIMIZE", "1"));
    assert_eq!(
        release.cargo_calls()[1..],
        [
            "xtask preflight release".to_owned(),
            format!(
                "build --locked --release --package {PLUGIN} --package {PROVIDER} {programs} \
                 --features {PROVIDER}/aws {clouds}"
            )
        ]
    );
    assert_eq!(release.installed(), both(b"release\n"));
}

#[test]
#[ignore = "needs gpg"]
fn downloads_nothing_unless_it_is_told_where_releases_are() {
    let release = Release::serve();
    let mut install = release.install();
    // Every download fails, which stops the script.
    install
        .env("INFERADB_RELEASES", "")
        .env("ALL_PROXY", "http://127.0.0.1:1");
    succeeds(&mut install);
    assert_eq!(release.installed(), both(b"debug\n"));
    fails(install.env("FROM", "release"), "No release is published");
}

#[test]
#[ignore = "needs gpg, unzip"]
fn the_published_script_needs_no_checkout_and_pins_the_signed_artifact() {
    let release = Release::serve();
    let fixture = &release.fixture;
    let in_checkout = release.install();
    let variables = in_checkout
        .get_envs()
        .filter_map(|(name, value)| Some((name, value?)));
    let script = fs::File::open(fixture.path("release/plugin/install.sh")).unwrap();
    succeeds(
        Command::new("bash")
            .stdin(script)
            .current_dir(fixture.path(""))
            .env_clear()
            .envs(variables)
            .env_remove("INFERADB_SIGNING_KEY"),
    );
    assert_eq!(
        fs::read(fixture.path("home/.fluxcd/plugins").join(PLUGIN)).unwrap(),
        ELF_AMD64
    );
    let digest =
        succeeds(xtask(repository(), &["release", "artifact", "--release"]).arg(fixture.path("")));
    let description = release.description(VERSION);
    assert_eq!(description["digest"], digest.trim());
    let checksum = description["installer_sha256"].as_str().unwrap();
    let signed = fixture.text(&format!("release/plugin/{PLUGIN}_{VERSION}_checksums.txt"));
    assert!(signed.contains(&format!("{checksum}  install.sh\n")));
    assert!(
        description["signer"]
            .as_str()
            .unwrap()
            .ends_with(&format!("/release.yaml@refs/tags/v{VERSION}"))
    );
}
