//! Packages the provider for the Terraform and OpenTofu registries
//! (developer.hashicorp.com/terraform/registry/providers/publishing), and the plugin for
//! `flux plugin install`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use sha2::{Digest as _, Sha256};
use xshell::Shell;

use super::archive::{self, Entry};
use super::artifact;
use super::catalog::{self, Download, Release};
use super::installer;
use super::names::{
    self, PLUGIN, PROGRAMS_FOLDER, PROVIDER, RELEASE_FOLDER, REPOSITORY, SIGNING_KEY, TAG, VERSION,
};
use super::platform::Platform;

const REGISTRY_MANIFEST: &str =
    "{\"version\": 1, \"metadata\": {\"protocol_versions\": [\"5.0\"]}}\n";

#[derive(clap::Args)]
pub(super) struct Args {
    /// The tag of the release. It must match the version in Cargo.toml
    #[arg(long, default_value = TAG)]
    tag: String,
    /// Has a folder for each platform, such as `linux_amd64`, with both programs. For Windows, only
    /// `flux-inferadb.exe` is packaged
    #[arg(long, value_name = "FOLDER", default_value = PROGRAMS_FOLDER)]
    programs: PathBuf,
    /// Where the release goes. Its folders `provider` and `plugin` are replaced
    #[arg(long, value_name = "FOLDER", default_value = RELEASE_FOLDER)]
    release: PathBuf,
    /// The licenses of the linked crates, from `make licenses`
    #[arg(long, value_name = "FILE", default_value = ".build/licenses.yaml")]
    licenses: PathBuf,
    /// The public GnuPG key with which the installer verifies the release, in ASCII armor
    #[arg(long, value_name = "FILE", default_value = SIGNING_KEY)]
    public_key: PathBuf,
    /// The plugin's manifest from the previous release. The new manifest includes its versions
    #[arg(long, value_name = "FILE")]
    previous: Option<PathBuf>,
    /// The repository that the plugin is downloaded from
    #[arg(long, value_name = "URL", default_value_t = format!("https://github.com/{REPOSITORY}"))]
    repository: String,
    /// The OCI repository that `artifact --push` gets
    #[arg(long, value_name = "REPOSITORY", default_value_t = format!("ghcr.io/{}", REPOSITORY.to_lowercase()))]
    registry: String,
    /// From 0 (none) to 9 (smallest)
    #[arg(long, value_name = "LEVEL", default_value_t = 9, value_parser = clap::value_parser!(u32).range(..=9))]
    compression: u32,
}

/// The content of files by name.
type Files = BTreeMap<String, Vec<u8>>;

pub(super) fn run(shell: &Shell, args: &Args) -> Result<()> {
    names::check_tag(&args.tag)?;
    let is_secure = ["https://", "http://127.0.0.1:"]
        .iter()
        .any(|start| args.repository.starts_with(start));
    ensure!(
        is_secure && !args.repository.ends_with('/'),
        "`--repository` is `{}`. Use an https:// URL without a slash at the end.",
        args.repository
    );
    let public_key = installer::public_key(shell, &args.public_key)?;
    let earlier = match &args.previous {
        Some(file) => {
            catalog::earlier_releases(&shell.read_binary_file(file)?).with_context(|| {
                format!(
                    "Cannot use {}. Pass inferadb.yaml of the previous release.",
                    file.display()
                )
            })?
        }
        None => Vec::new(),
    };
    let platforms = platforms(shell, &args.programs)?;
    ensure!(
        shell.path_exists(&args.licenses),
        "{} does not exist. Run `make licenses`.",
        args.licenses.display()
    );
    let texts = [
        ("LICENSE", shell.read_binary_file("LICENSE")?),
        ("NOTICE", shell.read_binary_file("NOTICE")?),
        (
            "THIRD-PARTY-LICENSES.yaml",
            shell.read_binary_file(&args.licenses)?,
        ),
    ];
    let notices = texts.each_ref().map(|(name, content)| Entry {
        name,
        mode: 0o644,
        content,
    });

    // Nothing is written until the files of both the provider and the plugin are complete.
    let provider = provider(shell, args, &platforms, &notices)?;
    let plugin = plugin(
        shell,
        args,
        &platforms,
        &notices,
        earlier,
        public_key.as_deref(),
    )?;
    for (folder, files) in [("provider", provider), ("plugin", plugin)] {
        let folder = args.release.join(folder);
        shell.remove_path(&folder)?;
        for (name, content) in files {
            shell.write_file(folder.join(&name), content)?;
            println!("{}", folder.join(name).display());
        }
    }
    if public_key.is_none() {
        eprintln!(
            "warning: {} does not exist, so the installer needs INFERADB_SIGNING_KEY. See \
             docs/develop/publishing.md.",
            args.public_key.display()
        );
    }
    Ok(())
}

fn platforms(shell: &Shell, programs: &Path) -> Result<Vec<Platform>> {
    let folders = if shell.path_exists(programs) {
        shell.read_dir(programs)?
    } else {
        Vec::new()
    };
    ensure!(
        !folders.is_empty(),
        "{} has no programs. Run `cargo xtask release build`.",
        programs.display()
    );
    let platform = |folder: &PathBuf| {
        folder.file_name().and_then(|name| Platform::parse(name.to_str()?)).with_context(|| {
            format!(
                "{} is not a platform. Use darwin, linux or windows, and amd64 or arm64, such as \
                 `linux_amd64`.",
                folder.display()
            )
        })
    };
    folders.iter().map(platform).collect()
}

fn read_program(shell: &Shell, programs: &Path, platform: Platform, name: &str) -> Result<Vec<u8>> {
    let path = programs.join(platform.to_string()).join(name);
    ensure!(
        shell.path_exists(&path),
        "{} does not exist. Run `cargo xtask release build` on {platform}.",
        path.display()
    );
    let program = shell.read_binary_file(&path)?;
    match Platform::of_program(&program) {
        Some(actual) if actual == platform => Ok(program),
        Some(actual) => bail!(
            "{} is a program for {actual}. Move it to the folder of that platform.",
            path.display()
        ),
        None => bail!(
            "{} is not a program for a known platform. Build it again.",
            path.display()
        ),
    }
}

fn provider(
    shell: &Shell,
    args: &Args,
    platforms: &[Platform],
    notices: &[Entry<'_>],
) -> Result<Files> {
    let mut files = Files::new();
    for &platform in platforms.iter().filter(|platform| !platform.is_windows()) {
        let program = read_program(shell, &args.programs, platform, PROVIDER)?;
        let name = format!("{PROVIDER}_{TAG}");
        let mut entries = notices.to_vec();
        entries.push(Entry {
            name: &name,
            mode: 0o755,
            content: &program,
        });
        files.insert(
            format!("{PROVIDER}_{VERSION}_{platform}.zip"),
            archive::zip(&entries, args.compression)?,
        );
    }
    files.insert(
        format!("{PROVIDER}_{VERSION}_manifest.json"),
        REGISTRY_MANIFEST.into(),
    );
    files.insert(names::provider_checksums(), checksums(&files));
    Ok(files)
}

fn plugin(
    shell: &Shell,
    args: &Args,
    platforms: &[Platform],
    notices: &[Entry<'_>],
    earlier: Vec<Release>,
    public_key: Option<&str>,
) -> Result<Files> {
    let mut files = Files::new();
    let script = installer::script(shell, &args.repository, public_key)?;
    let companions = installer::companions(
        shell,
        &args.repository,
        &args.registry,
        &sha256(script.as_bytes()),
    )?;
    let mut downloads = Vec::new();
    for &platform in platforms {
        let name = if platform.is_windows() {
            format!("{PLUGIN}.exe")
        } else {
            PLUGIN.to_owned()
        };
        let program = read_program(shell, &args.programs, platform, &name)?;
        let mut entries = notices.to_vec();
        entries.push(Entry {
            name: &name,
            mode: 0o755,
            content: &program,
        });
        let (extension, content) = if platform.is_windows() {
            ("zip", archive::zip(&entries, args.compression)?)
        } else {
            entries.extend(companions.iter().map(|(name, text)| Entry {
                name,
                mode: 0o644,
                content: text.as_bytes(),
            }));
            ("tar.gz", archive::tar_gz(&entries, args.compression)?)
        };
        let file = format!("{PLUGIN}_{VERSION}_{platform}.{extension}");
        downloads.push(Download {
            os: platform.os.to_owned(),
            arch: platform.arch.to_owned(),
            url: format!("{}/releases/download/{TAG}/{file}", args.repository),
            checksum: format!("sha256:{}", sha256(&content)),
        });
        files.insert(file, content);
    }
    files.insert("install.sh".to_owned(), script.into());
    let modules = format!("inferadb-modules_{VERSION}.tar.gz");
    files.insert(modules, artifact::modules(shell)?);
    files.insert(names::plugin_checksums(), checksums(&files));
    files.insert(
        "inferadb.yaml".to_owned(),
        catalog::manifest(&args.repository, downloads, earlier)?.into(),
    );
    Ok(files)
}

/// Returns the output of `sha256sum` for the files.
fn checksums(files: &Files) -> Vec<u8> {
    files
        .iter()
        .map(|(name, content)| format!("{}  {name}\n", sha256(content)))
        .collect::<String>()
        .into()
}

fn sha256(content: &[u8]) -> String {
    Sha256::digest(content)
        .iter()
        .map(|byte| format!("{byte:02x}"))
        .collect()
}
