//! The options of `init`, and the keys that they set.

use clap::{Args, ValueEnum};
use inferadb_environment::settings::PrivateNetwork;
use inferadb_environment::{Component, Draft, Home, NewRegion, Profile, SERVICES, Size};
use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_note;
use serde_json::{Value as Json, json};

use crate::clients::inventory::RepositoryArgs;
use crate::clients::terraform::Tool;
use crate::output::OutputArgs;

/// Create an environment or add a region, and generate the environment's files.
///
/// Your values go into `environments/ENVIRONMENT.yaml`. The command asks for the values that no
/// option sets. From that file, `init` generates the Terraform roots, the clusters' folders and CI,
/// and locks the versions of the providers. `init` creates nothing in the cloud. Run `init` again
/// after you edit the file or a patch, and commit the result. Image tags deploy at the merge, and
/// all other changes with the region's apply.
///
/// Exit codes: 0 for success, 2 if a value is missing or invalid, or if the release or the
/// providers cannot be downloaded.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Answer questions for the smallest environment on AWS
  flux inferadb init trial

  # The same on DigitalOcean, without an AWS account
  flux inferadb init trial --cloud digitalocean

  # Create an environment in Frankfurt without questions
  flux inferadb init qa --profile staging --cloud aws --region eu-central-1 \\
    --domain qa.example.com --email ops@example.com --allowed-client-cidrs 203.0.113.0/24 \\
    --image-repository ghcr.io/example --image-tag v1.0.0

  # Create the smallest environment for your own apps
  flux inferadb init trial --cloud digitalocean --components monitoring

  # Add a standby in Ireland
  flux inferadb init qa --region eu-west-1

  # Change one value
  flux inferadb init qa --set replicas.engine.max=4")]
pub struct InitArgs {
    /// Name of the environment, such as `qa`
    #[arg(value_name = "ENVIRONMENT")]
    pub(crate) environment: String,
    /// What a new environment is for [default: the profile with its name]
    #[arg(long)]
    pub(super) profile: Option<Profile>,
    #[command(flatten)]
    pub(super) region: NewRegion,
    /// Cloud for the states, secrets, DNS zone and buckets of a new environment. Regions on several
    /// clouds need aws [default: the first region's cloud]
    #[arg(long, value_name = "CLOUD")]
    pub(super) home: Option<Home>,
    /// ID of the AWS account [default: that of your credentials]
    #[arg(long, value_name = "ID")]
    account: Option<String>,
    /// ID of the project for regions on Google Cloud
    #[arg(long, value_name = "ID")]
    gcp_project: Option<String>,
    /// Number of that project, with the home gcp [default: the one that Google reports]
    #[arg(long, value_name = "NUMBER")]
    gcp_project_number: Option<String>,
    /// Billing account of that project, for the project's budget
    #[arg(long, value_name = "ID")]
    gcp_billing_account: Option<String>,
    /// UUID of the team for regions on DigitalOcean [default: that of your token]
    #[arg(long, value_name = "UUID")]
    digitalocean_team: Option<String>,
    /// Public age keys of the people who can decrypt the secrets, with the home digitalocean
    #[arg(long, value_name = "KEY", value_delimiter = ',')]
    secret_recipients: Vec<String>,
    /// HTTPS or SSH URL from which Flux reads this repository [default: the remote `origin`, over
    /// HTTPS]
    #[arg(long, value_name = "URL")]
    git_url: Option<String>,
    /// Registry and path that contain the images, such as `ghcr.io/example`
    #[arg(long, value_name = "REPOSITORY")]
    image_repository: Option<String>,
    /// Tag of all images, or of one, such as `engine=v1.0.0`; can be repeated
    #[arg(long, value_name = "[IMAGE=]TAG")]
    pub(super) image_tag: Vec<String>,
    /// Whether the images need credentials, which `bootstrap` asks for [default: false]
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    private_registry: Option<bool>,
    /// Identity that signs the images with cosign, such as the URL of a workflow
    #[arg(long, value_name = "IDENTITY")]
    image_signer: Option<String>,
    /// OIDC issuer of the signer, unless that is a workflow on GitHub
    #[arg(long, value_name = "URL")]
    image_signer_issuer: Option<String>,
    /// Whether clusters refuse unsigned images [default: true in the profile production]
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    require_signatures: Option<bool>,
    /// CIDR blocks allowed to reach the apps
    #[arg(long, value_name = "CIDR", value_delimiter = ',')]
    allowed_client_cidrs: Vec<String>,
    /// Email address for budget alerts
    #[arg(long, value_name = "ADDRESS")]
    email: Option<String>,
    /// Domain that you delegate to the environment. Apps need a domain only for wildcards, for
    /// several regions, and for a bare domain on AWS
    #[arg(long)]
    domain: Option<String>,
    /// Size of production's database. Choose the profile before `bootstrap`
    #[arg(long)]
    size: Option<Size>,
    /// CIDR blocks allowed to reach the Kubernetes and Talos APIs from the internet
    #[arg(long, value_name = "CIDR", value_delimiter = ',')]
    admin_cidrs: Vec<String>,
    /// Keep the APIs on AWS and Google Cloud private, so that `--admin-cidrs` only opens the APIs
    /// on DigitalOcean
    #[arg(long)]
    no_public_endpoint: bool,
    /// Optional parts of the clusters, instead of the profile's defaults. Without a value, there
    /// are none
    #[arg(long, value_name = "COMPONENT", value_delimiter = ',', num_args = 0..=1, hide_possible_values = true)]
    components: Option<Vec<Component>>,
    /// Components to add
    #[arg(long, value_name = "COMPONENT", value_delimiter = ',')]
    with: Vec<Component>,
    /// Leave out the component tailscale. Needs `--admin-cidrs`
    #[arg(long)]
    no_tailscale: bool,
    /// Leave out the components inferadb, foundationdb and rate-limits, to run only your own apps
    #[arg(long)]
    no_inferadb: bool,
    /// Where the generated workflows run [default: github or gitlab, if the repository is on
    /// github.com or gitlab.com and the release is published]
    #[arg(long, value_name = "SERVICE")]
    ci: Option<CiService>,
    /// Set any key of the file to a value in YAML; can be repeated. `null` removes the key
    #[arg(long, value_name = "KEY.KEY=VALUE")]
    set: Vec<String>,
    /// Take back a raised version or size that a region never got. In a region without a cluster,
    /// also change keys that cannot change, such as a CIDR block
    #[arg(long)]
    pub(super) force: bool,
    /// Write no lock files, so that neither Terraform nor the providers are needed
    #[arg(long)]
    pub(super) no_lock: bool,
    /// Accept CIDR blocks that admit much of the internet, and delete the files of removed
    /// regions, without a question
    #[arg(long, short)]
    pub(super) yes: bool,
    #[command(flatten)]
    pub(super) output: OutputArgs,
    #[command(flatten)]
    pub(crate) repository: RepositoryArgs,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
#[value(rename_all = "lower")]
enum CiService {
    GitHub,
    GitLab,
    None,
}

impl InitArgs {
    /// Sets `components`. That comes first, because it decides which nodes a region gets.
    pub(super) fn choose_components(&self, draft: &mut Draft) -> Result<()> {
        // A single region with public APIs has no use for a tailnet, so it needs no account there.
        let cloud = self.region.cloud.or(self.home.map(Home::cloud));
        let is_public = draft.is_new() && cloud.is_some_and(|it| PrivateNetwork::on(it).is_none());
        let mut unwanted = Vec::new();
        if self.no_tailscale || is_public && self.components.is_none() {
            unwanted.push(Component::Tailscale);
        }
        if self.no_inferadb {
            unwanted.extend([
                Component::InferaDb,
                Component::FoundationDb,
                Component::RateLimits,
            ]);
        }
        let mut components = match &self.components {
            Some(components) => components.iter().copied().collect(),
            None if unwanted.is_empty() && self.with.is_empty() => return Ok(()),
            None => draft.components()?,
        };
        components.retain(|component| !unwanted.contains(component));
        components.extend(&self.with);
        Ok(draft.set_components(&components)?)
    }

    /// Sets the keys for which an option was passed.
    pub(super) fn apply_to(&self, draft: &mut Draft) -> Result<()> {
        for (key, value) in self.values().filter(|(_, value)| !value.is_null()) {
            draft.set(key, value)?;
        }
        for text in &self.image_tag {
            let tags = match text.split_once('=') {
                Some(pair) => vec![pair],
                None => SERVICES.map(|service| (service, text.as_str())).into(),
            };
            for (service, tag) in tags {
                draft.set(&format!("image_tags.{service}"), tag)?;
            }
        }
        if let Some(size) = self.size {
            draft.set_size(size)?;
        }
        for text in &self.set {
            // An empty value, as from an unset shell variable, must not remove the key.
            let (key, value) = text
                .split_once('=')
                .filter(|(_, value)| !value.trim().is_empty())
                .ok_or_else(|| {
                    Error::new("`--set` needs a key and a value in YAML")
                        .next("Use a form such as `--set replicas.engine.max=4`.")
                })?;
            draft.set_from_text(key, value)?;
        }
        Ok(())
    }

    /// Sets `ci` from the option. For a new environment, the Git host gives the default.
    pub(super) async fn choose_ci(&self, draft: &mut Draft) -> Result<()> {
        let host = draft
            .get("git_url")
            .as_str()
            .and_then(|url| url.split('/').nth(2)?.rsplit('@').next())
            .filter(|_| draft.is_new() && draft.get("ci.provider").is_null())
            // The workflows install a release.
            .filter(|_| draft.get("release").is_object());
        let can_install = draft.get("release.downloads").is_string() || !draft.get("ci").is_null();
        let provider = match (self.ci, host) {
            (None, Some("github.com" | "gitlab.com")) if !can_install => {
                print_note(&format!(
                    "CI cannot download an unpublished release, so `init` writes no jobs. To add \
                     them, see {PAGES}/docs/deploy/ci.md#1-choose-a-runner."
                ));
                return Ok(());
            }
            (Some(CiService::GitHub), _) | (None, Some("github.com")) => "github",
            (Some(CiService::GitLab), _) | (None, Some("gitlab.com")) => "gitlab",
            (Some(CiService::None), _) => return Ok(draft.set("ci", Json::Null)?),
            (None, _) => return Ok(()),
        };
        draft.set("ci.provider", provider)?;
        if draft.get("ci.tool").is_null() {
            let uses_tofu = draft.get("state_encryption") == true
                || !matches!(Tool::identify().await, Ok((_, "Terraform", _)));
            draft.set("ci.tool", if uses_tofu { "tofu" } else { "terraform" })?;
        }
        Ok(())
    }

    /// Whether the budget follows the estimate. Otherwise, it is the user's.
    pub(super) fn proposes_budget(&self, draft: &Draft) -> bool {
        let is_budget = |it: &String| it.starts_with("costs") && it.contains("monthly_limit");
        (draft.is_new() || self.size.is_some()) && !self.set.iter().any(is_budget)
    }

    pub(super) fn has_option(&self, key: &str) -> bool {
        self.values().any(|(own, _)| own == key)
    }

    fn values(&self) -> impl Iterator<Item = (&'static str, Json)> {
        let list = |items: &Vec<String>| {
            if items.is_empty() {
                Json::Null
            } else {
                split_list(&items.join(","))
            }
        };
        let values = [
            ("account", json!(self.account)),
            ("gcp_project", json!(self.gcp_project)),
            ("gcp_project_number", json!(self.gcp_project_number)),
            ("gcp_billing_account", json!(self.gcp_billing_account)),
            ("digitalocean_team", json!(self.digitalocean_team)),
            ("secret_recipients", list(&self.secret_recipients)),
            ("git_url", json!(self.git_url.as_deref().map(with_scheme))),
            ("image_repository", json!(self.image_repository)),
            ("private_registry", json!(self.private_registry)),
            ("image_signer", json!(self.image_signer)),
            ("image_signer_issuer", json!(self.image_signer_issuer)),
            ("require_signatures", json!(self.require_signatures)),
            ("allowed_client_cidrs", list(&self.allowed_client_cidrs)),
            ("email", json!(self.email)),
            ("domain", json!(self.domain)),
            ("admin_cidrs", list(&self.admin_cidrs)),
            (
                "public_endpoint",
                json!(self.no_public_endpoint.then_some(false)),
            ),
        ];
        values.into_iter()
    }
}

/// Converts `git@HOST:PATH`, which Git hosts show but Flux does not accept.
fn with_scheme(url: &str) -> String {
    match url.split_once(':') {
        Some((host, path)) if host.contains('@') => format!("ssh://{host}/{path}"),
        _ => url.to_owned(),
    }
}

/// Also accepts a list in YAML, because errors show one as their example. An IP address stands for
/// its CIDR block.
pub(super) fn split_list(text: &str) -> Json {
    text.split([',', ' ', '[', ']', '"'])
        .filter(|item| !item.is_empty())
        .map(|item| match item.parse::<std::net::Ipv4Addr>() {
            Ok(address) => format!("{address}/32"),
            Err(_) => item.to_owned(),
        })
        .collect()
}
