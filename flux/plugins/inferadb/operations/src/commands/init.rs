//! `flux inferadb init`.

use std::fmt::Write as _;
use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};

use clap::Args;
use clouds::ProviderType;
use inferadb_environment::{Environment, Format, SERVICES, Setting, Values};
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::{print_message, print_note, print_warning};
use serde::Serialize;
use serde_json::{Value as Json, json};

use crate::deployment::{Account, Deployment, blocking, origin_url};
use crate::fleet::{Fleet, RepositoryArgs};
use crate::output::{OutputArgs, Report};
use crate::progress::Step;
use crate::provider::Provider;
use crate::terraform::lock_file;
use crate::{prompt, remote};

/// How often a question is repeated after an invalid answer.
const ATTEMPTS: usize = 3;

/// Write your own values for an environment, and generate all files that depend on them.
///
/// The values go into `environments/ENVIRONMENT.yaml`. The command asks for those that neither this
/// file nor an option has. It then generates Terraform's backends and variables, locks the versions
/// of the providers, and sets the values in the clusters' folders. It creates nothing in the cloud.
/// Run it again after you edit the file, and commit the result.
///
/// Exit codes: 0 for success, 2 if a value is missing or invalid, or if the providers cannot be
/// installed.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Answer questions for the smallest environment on AWS
  flux inferadb init trial

  # Set all values of staging without questions
  flux inferadb init staging --domain staging.example.com --email ops@example.com \\
    --image-repository ghcr.io/example --image-tag v1.0.0 --allowed-client-cidrs 203.0.113.0/24")]
pub struct InitArgs {
    /// Environment: a folder of `terraform/environments`, such as `trial`
    #[arg(value_name = "ENVIRONMENT")]
    environment: String,
    /// ID of the AWS account [default: that of your credentials]
    #[arg(long, value_name = "ID")]
    account: Option<String>,
    /// ID of the project for regions on Google Cloud
    #[arg(long, value_name = "ID")]
    gcp_project: Option<String>,
    /// Billing account of that project, for its budget
    #[arg(long, value_name = "ID")]
    gcp_billing_account: Option<String>,
    /// UUID of the team for regions on DigitalOcean [default: that of your token]
    #[arg(long, value_name = "UUID")]
    digitalocean_team: Option<String>,
    /// HTTPS or SSH URL from which Flux reads this repository [default: the remote `origin`, over
    /// HTTPS]
    #[arg(long, value_name = "URL")]
    git_url: Option<String>,
    /// Registry and path that contain the images, such as `ghcr.io/example`
    #[arg(long, value_name = "REPOSITORY")]
    image_repository: Option<String>,
    /// Tag of all images, or of one, such as `engine=v1.0.0`; can be repeated. It is stored in
    /// `flux/apps/ENVIRONMENT`
    #[arg(long, value_name = "[IMAGE=]TAG")]
    image_tag: Vec<String>,
    /// Whether the images need credentials, which `bootstrap` asks for [default: false]
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    private_registry: Option<bool>,
    /// Identity that signs the images with cosign, such as the URL of a workflow
    #[arg(long, value_name = "IDENTITY")]
    image_signer: Option<String>,
    /// OIDC issuer of the signer, unless that is a workflow on GitHub
    #[arg(long, value_name = "URL")]
    image_signer_issuer: Option<String>,
    /// Whether clusters refuse unsigned images [default: false]
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    require_signatures: Option<bool>,
    /// CIDR blocks allowed to reach InferaDB
    #[arg(long, value_name = "CIDR", value_delimiter = ',')]
    allowed_client_cidrs: Vec<String>,
    /// Email address for budget alerts
    #[arg(long, value_name = "ADDRESS")]
    email: Option<String>,
    /// Domain that you delegate to the environment. A trial has none
    #[arg(long)]
    domain: Option<String>,
    /// Size of production's database: `standard` (nine nodes in each region) or `small` (three).
    /// Choose it before `bootstrap`
    #[arg(long)]
    size: Option<String>,
    /// CIDR blocks allowed to reach the Kubernetes and Talos APIs from the internet
    #[arg(long, value_name = "CIDR", value_delimiter = ',')]
    admin_cidrs: Vec<String>,
    /// Keep the APIs on AWS and Google Cloud private, so that `--admin-cidrs` only opens those on
    /// DigitalOcean
    #[arg(long)]
    no_public_endpoint: bool,
    /// Create no Tailscale subnet routers. Needs `--admin-cidrs`
    #[arg(long)]
    no_tailscale: bool,
    /// Accept CIDR blocks that admit much of the internet, without a question
    #[arg(long, short)]
    yes: bool,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    repository: RepositoryArgs,
}

#[derive(Serialize)]
struct Outcome {
    environment: String,
    /// The files that were written.
    changed: Vec<String>,
    #[serde(skip)]
    needs_push: bool,
}

impl Report for Outcome {
    fn text(&self) -> String {
        let name = &self.environment;
        if self.changed.is_empty() {
            return format!("All files of {name} are up to date.\n");
        }
        let mut text: String = self
            .changed
            .iter()
            .map(|file| format!("  wrote {file}\n"))
            .collect();
        let first = if self.needs_push {
            "Commit and push these files. Then run"
        } else {
            "Next, run"
        };
        let _ = writeln!(text, "\n{first} `flux inferadb bootstrap {name}`.");
        text
    }
}

pub(crate) async fn run(args: &InitArgs) -> Result<Status> {
    let root = args.repository.root()?;
    let name = &args.environment;
    let environment = Environment::open(&root, name)?;
    let previous = environment.partial_values()?;
    let mut values = previous.clone().unwrap_or_default();
    for (key, value) in args.values() {
        values.set(&environment, key, value).map_err(Error::new)?;
    }
    // An answer can make another value necessary.
    while let Some(&setting) = values.missing(&environment).first() {
        ask(&root, &environment, setting, &mut values).await?;
    }
    values.check_complete(&environment)?;
    for key in values.open_to_the_internet() {
        let risk = if key == "admin_cidrs" {
            "the Kubernetes and Talos APIs"
        } else {
            "images with authentication bugs (docs/images.md)"
        };
        print_warning(&format!(
            "with `{key}`, much of the internet can reach {risk}"
        ));
        if previous
            .as_ref()
            .is_none_or(|previous| previous.get(key) != values.get(key))
        {
            prompt::confirm(&format!("Open {name} to {}?", values.get(key)), args.yes).await?;
        }
    }
    let tags = match args.image_tag.as_slice() {
        [] if previous.is_none() && std::io::stdin().is_terminal() => {
            ask_for_tags(&environment, &values).await?
        }
        tags => tags
            .iter()
            .map(|tag| parse_tag(tag))
            .collect::<Result<Vec<_>>>()?
            .concat(),
    };

    let mut files = environment.generated_files(&values)?;
    files.push(environment.with_image_tags(&tags)?);
    if previous.as_ref() != Some(&values) {
        files.insert(0, environment.values_file(&values));
    }
    files.retain(|file| file.stale_line.is_some());
    files.iter().try_for_each(|file| file.write(&root))?;
    let mut changed: Vec<String> = files.into_iter().map(|file| file.path).collect();
    let needs_push = environment.account_folder().is_some();
    if needs_push {
        changed.extend(lock_providers(root, name).await?);
    }
    args.output.print(&Outcome {
        environment: name.clone(),
        changed,
        needs_push,
    })?;
    Ok(Status::Success)
}

impl InitArgs {
    fn values(&self) -> impl Iterator<Item = (&'static str, Json)> {
        let list = |items: &Vec<String>| {
            if items.is_empty() {
                Json::Null
            } else {
                cidr_blocks(&items.join(","))
            }
        };
        let values = [
            ("account", json!(self.account)),
            ("gcp_project", json!(self.gcp_project)),
            ("gcp_billing_account", json!(self.gcp_billing_account)),
            ("digitalocean_team", json!(self.digitalocean_team)),
            ("git_url", json!(self.git_url)),
            ("image_repository", json!(self.image_repository)),
            ("private_registry", json!(self.private_registry)),
            ("image_signer", json!(self.image_signer)),
            ("image_signer_issuer", json!(self.image_signer_issuer)),
            ("require_signatures", json!(self.require_signatures)),
            ("allowed_client_cidrs", list(&self.allowed_client_cidrs)),
            ("email", json!(self.email)),
            ("domain", json!(self.domain)),
            ("size", json!(self.size)),
            ("admin_cidrs", list(&self.admin_cidrs)),
            (
                "public_endpoint",
                json!(self.no_public_endpoint.then_some(false)),
            ),
            ("tailscale", json!(self.no_tailscale.then_some(false))),
        ];
        values.into_iter().filter(|(_, value)| !value.is_null())
    }
}

/// Sets a missing value. Without a terminal, only what follows from the credentials and the
/// checkout is filled in.
async fn ask(
    root: &Path,
    environment: &Environment,
    setting: &Setting,
    values: &mut Values,
) -> Result<()> {
    let key = setting.key;
    let has_terminal = std::io::stdin().is_terminal();
    let option = format!("--{}", key.replace('_', "-"));
    if key == "image_signer" {
        print_note(
            "clusters will refuse unsigned images. To allow them, pass `--require-signatures=false`.",
        );
    }
    let default = match key {
        "account" => account_of_credentials(root, environment.name()).await,
        "digitalocean_team" => Account::team_of_token().await.ok(),
        "git_url" => origin_url(root).await,
        "allowed_client_cidrs" if has_terminal => blocking(|| Ok(remote::public_address()))
            .await?
            .map(|address| format!("{address}/32")),
        _ => None,
    };
    let value = |text: &str| match setting.format {
        Format::Cidrs => cidr_blocks(text),
        _ => json!(text.trim_matches('"')),
    };
    if !has_terminal {
        let missing = || {
            Error::new(format!("`{key}` is not set"))
                .next(format!("{}. Pass `{option}`.", setting.description))
        };
        return values
            .set(environment, key, value(&default.ok_or_else(missing)?))
            .map_err(|_| missing());
    }
    let question = match &default {
        Some(default) => format!("{} [{default}]:", setting.description),
        None => format!(
            "{}, such as {}:",
            setting.description,
            setting.example.trim_matches(['"', '[', ']'])
        ),
    };
    for _ in 0..ATTEMPTS {
        let answer = Some(prompt::ask(&question, &option).await?)
            .filter(|answer| !answer.is_empty())
            .or(default.clone());
        match values.set(environment, key, value(&answer.unwrap_or_default())) {
            Ok(()) => return Ok(()),
            Err(problem) => print_message(&problem),
        }
    }
    Err(Error::new(format!("`{key}` is not set")).next("Nothing was written."))
}

/// Also accepts a list in YAML, because errors show one as their example.
fn cidr_blocks(text: &str) -> Json {
    text.split([',', ' ', '[', ']', '"'])
        .filter(|block| !block.is_empty())
        .collect()
}

async fn account_of_credentials(root: &Path, environment: &str) -> Option<String> {
    let fleet = Fleet::read(root.to_owned()).ok()?;
    Account::id_of_credentials(
        &Provider::locate().ok()?,
        fleet.environment(environment).ok()?.first()?,
    )
    .await
    .ok()
}

async fn ask_for_tags(
    environment: &Environment,
    values: &Values,
) -> Result<Vec<(&'static str, String)>> {
    let mut tags: Vec<(&str, String)> = Vec::new();
    for image in environment.images(values)? {
        let default = image.tag;
        let answer = prompt::ask(
            &format!("Tag of {} [{default}]:", image.name),
            "--image-tag",
        )
        .await?;
        tags.extend(parse_tag(&format!(
            "{}={}",
            image.service,
            if answer.is_empty() { default } else { answer }
        ))?);
    }
    Ok(tags)
}

fn parse_tag(text: &str) -> Result<Vec<(&'static str, String)>> {
    let (service, tag) = text
        .split_once('=')
        .map_or((None, text), |(service, tag)| (Some(service), tag));
    let services = SERVICES
        .into_iter()
        .filter(|name| service.is_none_or(|service| service == *name));
    let tags: Vec<_> = services.map(|name| (name, tag.to_owned())).collect();
    let is_tag = tag.starts_with(|c: char| c.is_ascii_alphanumeric())
        && tag
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || "._-".contains(c));
    if tags.is_empty() || !is_tag {
        return Err(
            Error::new(format!("`{text}` is not the tag of an image")).next(format!(
                "Use `TAG` or `IMAGE=TAG`, where IMAGE is one of: {}.",
                SERVICES.join(", ")
            )),
        );
    }
    Ok(tags)
}

/// Writes the lock files that are missing, incomplete or out of date, and returns their paths.
async fn lock_providers(root: PathBuf, name: &str) -> Result<Vec<String>> {
    let deployment = Deployment::open(root, name).await?;
    let environment = &deployment.environment;
    let mut written = Vec::new();
    for folder in environment
        .account_folder()
        .into_iter()
        .chain([environment.terraform_folder()])
    {
        let lock = format!("{folder}/{}", lock_file::NAME);
        let read = async || {
            tokio::fs::read_to_string(deployment.fleet.root.join(&lock))
                .await
                .ok()
        };
        let before = read().await;
        let needs_google =
            folder == environment.terraform_folder() && environment.uses_cloud(ProviderType::Gcp);
        let is_current = match &before {
            Some(text) => {
                lock_file::without_earlier_version(text)?.is_none()
                    && (!needs_google || text.contains("/hashicorp/google\""))
            }
            None => false,
        };
        if !is_current {
            let _step = Step::start(format!("Locking the providers of {folder}"));
            deployment
                .terraform(deployment.fleet.root.join(&folder), "init")
                .init(false)
                .await?;
            written.extend((read().await != before).then_some(lock.clone()));
        }
    }
    Ok(written)
}
