//! Publishes a copy of this repository, and sets up laptops with its releases.

use std::fs;
use std::os::unix::fs::symlink;

use sandbox::cli_config::VERSION;
use sandbox::{Sandbox, SandboxConfig};
use terraform_driver::Kind;
use test_support::{built, program, repository};

use super::guide;
use super::laptop::{Laptop, config};
use crate::tree::read;

/// Debug builds are too large to pack for each test. So placeholders go through the archives and
/// the installer, and the built programs then take their places.
const PUBLISH: &str = r#"
mkdir ~/product && cd ~/product
git -C "$SOURCE" ls-files -z --cached --others --exclude-standard -- .sourceignore Cargo.toml LICENSE NOTICE versions.yaml \
    scripts provider/package 'provider/clouds-*/Cargo.toml' flux terraform ':!flux/plugins' |
  tar -C "$SOURCE" --null --ignore-failed-read --warning=none -T - -c | tar -x
git init -q && git add --all && git commit -qm Release
git config uploadpack.allowAnySHA1InWant true
git remote add origin "http://$HOST/product.git"
programs=~/programs/linux_$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')
for program in flux-inferadb terraform-provider-inferadb; do
  install -D "$(type -P true)" "$programs/$program"
  install -D "$(type -P true)" ~/target/debug/$program
done
"$XTASK" release artifact --release ~/published
export GNUPGHOME=$(mktemp -d)
trap 'gpgconf --kill gpg-agent; rm -rf "$GNUPGHOME"' EXIT
gpg --batch --quiet --passphrase '' --quick-generate-key releases@example.com rsa2048 sign
gpg --armor --export >~/key.asc
"$XTASK" release package --release ~/published --programs ~/programs --repository "http://$HOST/product" --registry "$HOST/product" \
  --public-key ~/key.asc --licenses /dev/null
scripts/sign-release.sh ~/published ~/key.asc
"#;

impl Laptop {
    /// Without nodes and `hashicorp/aws`: enough for the checks.
    pub(super) async fn without_terraform() -> Self {
        let laptop = Self::with_release(
            Sandbox::start_cloud(config()).await.unwrap(),
            Kind::Terraform,
        )
        .await;
        // So that `init` does not download providers.
        let terraform = program("terraform").display().to_string();
        laptop.install(
            "terraform",
            &format!("[ $1 != init ] || exec touch .terraform.lock.hcl\nexec {terraform} \"$@\""),
        );
        laptop.clone_repository().await;
        laptop
    }

    pub(super) async fn in_empty_folder(kind: Kind) -> Self {
        let mut laptop = Self::with_release(Sandbox::start(config()).await.unwrap(), kind).await;
        laptop.add_provider("aws").await;
        laptop
    }

    /// With nodes, but without the providers of other makers.
    pub(super) async fn without_providers(config: SandboxConfig, kind: Kind) -> Self {
        let laptop = Self::with_release(Sandbox::start(config).await.unwrap(), kind).await;
        laptop.clone_repository().await;
        laptop
    }

    pub(super) async fn start(kind: Kind) -> Self {
        let laptop = Self::in_empty_folder(kind).await;
        laptop.clone_repository().await;
        laptop
    }

    /// Continues in an empty home folder, with a new installation and a new clone.
    pub(super) async fn hand_to_colleague(&mut self) {
        let home = self.home().join("colleague");
        self.variables
            .insert("HOME".to_owned(), home.display().to_string());
        self.variables.remove("GIT_PASSWORD");
        fs::create_dir_all(self.path("")).unwrap();
        fs::copy(self.home().join(".gitconfig"), home.join(".gitconfig")).unwrap();
        self.install_release().await;
        self.clone_repository().await;
    }

    async fn clone_repository(&self) {
        self.run(&format!("git clone -q {} .", self.git_url()))
            .await
            .succeeds();
    }

    async fn with_release(sandbox: Sandbox, kind: Kind) -> Self {
        let laptop = Self::new(sandbox, kind).await;
        // All its releases get this build, even if Cargo replaces it meanwhile.
        let plugin = laptop.home().join("plugin");
        if fs::hard_link(built("flux-inferadb"), &plugin).is_err() {
            fs::copy(built("flux-inferadb"), plugin).unwrap();
        }
        laptop.publish().await;
        laptop.install_release().await;
        laptop
    }

    async fn publish(&self) {
        let variables = format!(
            "SOURCE='{}' XTASK='{}' HOST={}",
            repository().display(),
            built("xtask").display(),
            self.host
        );
        self.run(&format!("set -eo pipefail; {variables}{PUBLISH}"))
            .await
            .succeeds();
    }

    /// Installs the published release with the command of the guide.
    async fn install_release(&self) {
        let commands = guide::commands(&read("docs/deploy/install.md"));
        let install = commands.iter().find(|it| it.starts_with("curl")).unwrap();
        let url = format!("http://{}/product/releases/download/v{VERSION}", self.host);
        self.run(&format!("set -o pipefail; RELEASE_URL={url}; {install}"))
            .await
            .succeeds();
        self.replace_placeholders(VERSION);
    }

    /// Commits what a script changes in the product, installs that as `make install` does, and
    /// returns the commit.
    pub(super) async fn install_revision(&self, change: &str) -> String {
        self.install("cargo", "");
        let script = format!(
            "set -e; cd ~/product; {change}
             git add --all; git commit -qm Change; git fetch -q
             FROM=source CARGO_TARGET_DIR=~/target scripts/install.sh; rm ~/bin/cargo; git rev-parse HEAD"
        );
        let output = self.run(&script).await.succeeds();
        let commit = output.lines().last().unwrap();
        self.replace_placeholders(commit);
        commit.to_owned()
    }

    fn replace_placeholders(&self, release: &str) {
        let folder = self
            .user()
            .join(".local/share/inferadb/releases")
            .join(release);
        let provider = folder.join("terraform-provider-inferadb");
        fs::remove_file(&provider).unwrap();
        symlink(self.home().join("bin/provider"), provider).unwrap();
        let plugin = folder.join("flux-inferadb");
        fs::remove_file(&plugin).unwrap();
        fs::hard_link(self.home().join("plugin"), plugin).unwrap();
    }
}
