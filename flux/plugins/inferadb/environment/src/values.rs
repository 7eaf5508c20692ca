//! The file `environments/NAME.yaml`.

use std::fmt::Write as _;

use clouds::ProviderType;
use inferadb_fleet::error::{Error, Result};
use inferadb_go_compat::yaml::Kind;
use ipnet::Ipv4Net;
use regex::Regex;
use serde_json::{Map, Value as Json};

use crate::{Environment, EnvironmentError};

/// A key of the file.
#[derive(Debug)]
pub struct Setting {
    /// Its name.
    pub key: &'static str,
    /// A noun phrase, for the comment in the file and the question of `init`.
    pub description: &'static str,
    /// What a value looks like.
    pub format: Format,
    /// A valid value, as YAML.
    pub example: &'static str,
    /// Whether an environment that uses the setting needs a value.
    pub is_required: bool,
    /// Environments use the setting if they declare this Terraform variable.
    variable: &'static str,
    /// A region on this cloud needs a value.
    required_on: Option<ProviderType>,
}

/// The type of a value.
#[derive(Clone, Copy, Debug)]
pub enum Format {
    /// A string that matches a regular expression.
    Text(&'static str),
    /// A list of IPv4 CIDR blocks.
    Cidrs,
    /// `true` or `false`.
    Flag,
    /// Lists of host names, by domain.
    Delegations,
}

const DOMAIN: &str = r"([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z]([a-z0-9-]*[a-z0-9])?";
/// Only environments on AWS declare it.
const ON_AWS: &str = "allowed_account_ids";

const fn required(
    key: &'static str,
    variable: &'static str,
    format: Format,
    example: &'static str,
    description: &'static str,
) -> Setting {
    Setting {
        key,
        description,
        format,
        example,
        is_required: true,
        variable,
        required_on: None,
    }
}

const fn optional(
    key: &'static str,
    variable: &'static str,
    format: Format,
    example: &'static str,
    description: &'static str,
) -> Setting {
    Setting {
        key,
        description,
        format,
        example,
        is_required: false,
        variable,
        required_on: None,
    }
}

/// All keys, in the order of the file.
pub static SETTINGS: &[Setting] = &[
    required(
        "account",
        ON_AWS,
        Format::Text("[0-9]{12}"),
        "\"123456789012\"",
        "ID of the AWS account",
    ),
    required(
        "git_url",
        ON_AWS,
        // Flux sends the token with each request, so only loopback may be without TLS.
        // The network policy of Flux allows SSH on two ports.
        Format::Text(concat!(
            r"((https://[A-Za-z0-9.-]+|http://127\.0\.0\.1)(:[0-9]+)?",
            r"|ssh://[A-Za-z0-9][A-Za-z0-9._-]*@[A-Za-z0-9][A-Za-z0-9.-]*(:22|:443)?)",
            r"/[A-Za-z0-9._~%/-]+",
        )),
        "https://github.com/example/deploy.git",
        "URL of this Git repository: HTTPS without credentials, or `ssh://USER@HOST/PATH` on port 22 or 443",
    ),
    required(
        "image_repository",
        "regions",
        Format::Text(
            r"[a-z0-9-]+((\.[a-z0-9-]+)+(:[0-9]+)?|:[0-9]+)(/[a-z0-9]+([._-]+[a-z0-9]+)*)+",
        ),
        "ghcr.io/example",
        "Registry and path that contain the images engine, control and dashboard",
    ),
    optional(
        "private_registry",
        ON_AWS,
        Format::Flag,
        "true",
        "Whether the images need the credentials in the secret `registry`. Defaults to `false`",
    ),
    optional(
        "image_signer",
        "regions",
        Format::Text(r"(https://|[A-Za-z0-9][A-Za-z0-9._+-]*@)[A-Za-z0-9._~:@+/-]*[A-Za-z0-9]"),
        "https://github.com/example/deploy/.github/workflows/sign-image.yaml@refs/heads/main",
        "Identity that signs the images with cosign",
    ),
    optional(
        "image_signer_issuer",
        "regions",
        Format::Text(r"https://[A-Za-z0-9._~:/-]*[A-Za-z0-9/]"),
        "https://gitlab.com",
        "OIDC issuer of the signer, unless that is a workflow on GitHub",
    ),
    optional(
        "require_signatures",
        "regions",
        Format::Flag,
        "true",
        "Whether clusters refuse unsigned images. Defaults to `false`",
    ),
    required(
        "allowed_client_cidrs",
        ON_AWS,
        Format::Cidrs,
        "[203.0.113.7/32]",
        "CIDR blocks allowed to reach InferaDB",
    ),
    required(
        "email",
        "costs",
        Format::Text(r"[A-Za-z0-9._%+-]+@[A-Za-z0-9.-]+\.[A-Za-z]+"),
        "ops@example.com",
        "Email address for budget alerts",
    ),
    required(
        "domain",
        "dns_zone",
        Format::Text(DOMAIN),
        "staging.example.com",
        "Domain that you delegate to this environment",
    ),
    optional(
        "gcp_project",
        "gcp_project",
        Format::Text("[a-z][a-z0-9-]{4,28}[a-z0-9]"),
        "example-staging",
        "ID of the project for regions on Google Cloud",
    )
    .required_on(ProviderType::Gcp),
    optional(
        "gcp_billing_account",
        "gcp_billing_account",
        Format::Text("[0-9A-F]{6}(-[0-9A-F]{6}){2}"),
        "01A2B3-C4D5E6-F70819",
        "Billing account of that project, for its budget",
    ),
    optional(
        "digitalocean_team",
        "digitalocean_team",
        Format::Text("[0-9a-f-]{32,40}"),
        "5df3e300-4a17-4e24-8b7c-20ca6c9fc25b",
        "UUID of the team for regions on DigitalOcean",
    )
    .required_on(ProviderType::DigitalOcean),
    optional(
        "size",
        "size",
        Format::Text("[a-z][a-z0-9_-]*"),
        "standard",
        "Size of the database: `standard`, or one of `sizes` in terraform.tfvars. Choose it \
         before `bootstrap`",
    ),
    optional(
        "admin_cidrs",
        "kubernetes_api_allowed_cidrs",
        Format::Cidrs,
        "[203.0.113.7/32]",
        "CIDR blocks allowed to reach the Kubernetes and Talos APIs from the internet",
    )
    .required_on(ProviderType::DigitalOcean),
    optional(
        "public_endpoint",
        "public_endpoint",
        Format::Flag,
        "false",
        "Whether `admin_cidrs` also gives the APIs of private regions public addresses. Defaults \
         to `true`",
    ),
    optional(
        "tailscale",
        "tailscale",
        Format::Flag,
        "false",
        "Whether each region has subnet routers. Defaults to `true`",
    ),
    optional(
        "bucket_prefix",
        "bucket_prefix",
        Format::Text("[a-z0-9]([a-z0-9-]{0,14}[a-z0-9])?"),
        "example",
        "Prefix of bucket names. Defaults to `idb-ACCOUNT`",
    ),
    optional(
        "etcd_snapshot_bucket",
        "etcd_snapshots",
        Format::Text("[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]"),
        "example-staging-etcd-snapshots",
        "Existing bucket for snapshots of etcd, in the first region",
    ),
    optional(
        "permissions_boundary",
        "permissions_boundary",
        Format::Text("arn:[a-z-]+:iam::[0-9]{12}:policy/[A-Za-z0-9+=,.@_/-]+"),
        "arn:aws:iam::123456789012:policy/example",
        "Policy that limits all IAM roles. Defaults to the one in terraform/accounts",
    ),
    optional(
        "delegations",
        "dns_zone",
        Format::Delegations,
        "{test.example.com: [ns-1.awsdns-01.org]}",
        "Name servers of subdomains in other accounts",
    ),
    optional(
        "shared_account",
        ON_AWS,
        Format::Flag,
        "true",
        "Whether other environments may use the same account. Defaults to `false`",
    ),
    optional(
        "activate_cost_tag",
        ON_AWS,
        Format::Flag,
        "true",
        "Whether the budget can see costs. Set it some hours after `bootstrap`",
    ),
];

impl Setting {
    const fn required_on(self, cloud: ProviderType) -> Self {
        Self {
            required_on: Some(cloud),
            ..self
        }
    }

    /// Returns whether the setting has an effect in an environment.
    pub fn applies_to(&self, environment: &Environment) -> bool {
        environment.declares(self.variable)
    }

    /// Returns the problem of an invalid value, and the next step.
    fn check(&self, value: &Json) -> Result<(), String> {
        let is_list_of = |value: &Json, is_valid: &dyn Fn(&str) -> bool| {
            value.as_array().is_some_and(|items| {
                !items.is_empty() && items.iter().all(|item| item.as_str().is_some_and(is_valid))
            })
        };
        let is_valid = match self.format {
            Format::Text(pattern) => value.as_str().is_some_and(|text| matches(pattern, text)),
            Format::Cidrs => is_list_of(value, &|text| {
                text.parse::<Ipv4Net>()
                    .is_ok_and(|block| block == block.trunc())
            }),
            Format::Flag => value.is_boolean(),
            Format::Delegations => value.as_object().is_some_and(|zones| {
                let is_host = |host: &str| matches(DOMAIN, host.trim_end_matches('.'));
                zones
                    .iter()
                    .all(|(zone, servers)| matches(DOMAIN, zone) && is_list_of(servers, &is_host))
            }),
        };
        // Without the value: a URL can contain a token.
        let Setting {
            key,
            description,
            example,
            ..
        } = self;
        if is_valid {
            Ok(())
        } else if let Some(block) = cidr_blocks(value).find(|block| *block != block.trunc()) {
            Err(format!(
                "`{key}` is invalid: `{block}` has host bits. Use `{}/32` for that address, or `{}` for its network.",
                block.addr(),
                block.trunc()
            ))
        } else {
            Err(format!(
                "`{key}` is invalid. {description}. Use a value such as `{example}`."
            ))
        }
    }
}

fn cidr_blocks(value: &Json) -> impl Iterator<Item = Ipv4Net> {
    value
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(|item| item.as_str()?.parse().ok())
}

fn matches(pattern: &str, text: &str) -> bool {
    Regex::new(&format!("^(?:{pattern})$")).is_ok_and(|regex| regex.is_match(text))
}

/// The user's own values. Each has the format of its [`Setting`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Values(Map<String, Json>);

impl Values {
    pub(crate) fn read(environment: &Environment) -> Result<Option<Self>> {
        let file = environment.file();
        if !environment.tree.has_file(&file) {
            return Ok(None);
        }
        let invalid = |line: usize, why: String| Error::Usage(format!("{file}:{line}: {why}"));
        let entries = match environment.yaml(&file)?.kind {
            Kind::Map(entries) => entries,
            Kind::Null => Vec::new(),
            _ => {
                return Err(invalid(
                    1,
                    "expected a mapping. Write one `KEY: VALUE` on each line.".to_owned(),
                ));
            }
        };
        let mut values = Self::default();
        for entry in entries {
            if values.0.contains_key(&entry.key) {
                return Err(invalid(
                    entry.line,
                    format!("`{}` is set twice. Remove one.", entry.key),
                ));
            }
            values
                .set(environment, &entry.key, entry.value.to_json())
                .map_err(|why| invalid(entry.line, why))?;
        }
        Ok(Some(values))
    }

    /// Sets a value, or returns why that is not possible.
    pub fn set(&mut self, environment: &Environment, key: &str, value: Json) -> Result<(), String> {
        let used = || {
            SETTINGS
                .iter()
                .filter(|setting| setting.applies_to(environment))
        };
        let setting = used().find(|setting| setting.key == key).ok_or_else(|| {
            let keys: Vec<&str> = used().map(|setting| setting.key).collect();
            format!(
                "{} has no setting `{key}`. Use one of: {}.",
                environment.name,
                keys.join(", ")
            )
        })?;
        setting.check(&value)?;
        if key == "size" && !environment.sizes().iter().any(|name| value == *name) {
            return Err(format!(
                "{} has no size {value}. Use one of: {}.",
                environment.name,
                environment.sizes().join(", ")
            ));
        }
        self.0.insert(key.to_owned(), value);
        Ok(())
    }

    /// Returns a value, or null.
    pub fn get(&self, key: &str) -> &Json {
        self.0.get(key).unwrap_or(&Json::Null)
    }

    /// Returns a value that is a string.
    pub fn text(&self, key: &str) -> Option<&str> {
        self.get(key).as_str()
    }

    /// Returns the required settings that have no value.
    pub fn missing(&self, environment: &Environment) -> Vec<&'static Setting> {
        let is_needed = |setting: &Setting| match setting.key {
            "image_signer" => self.requires_signatures(),
            "image_signer_issuer" => self
                .text("image_signer")
                .is_some_and(|signer| !signer.starts_with("https://github.com/")),
            _ => {
                setting.is_required
                    || setting
                        .required_on
                        .is_some_and(|cloud| environment.uses_cloud(cloud))
            }
        };
        let is_missing =
            |setting: &&Setting| !self.0.contains_key(setting.key) && is_needed(setting);
        SETTINGS
            .iter()
            .filter(|setting| setting.applies_to(environment))
            .filter(is_missing)
            .collect()
    }

    /// Fails if the values are not enough to create the environment.
    pub fn check_complete(&self, environment: &Environment) -> Result<(), EnvironmentError> {
        let name = environment.name();
        let file = environment.file();
        let problem = if let Some(setting) = self.missing(environment).first() {
            format!(
                "`{}` is missing. Run `flux inferadb init {name}` to set it.",
                setting.key
            )
        } else if self.get("tailscale") == false && self.get("admin_cidrs").is_null() {
            "without Tailscale, nobody can reach the clusters. Set `admin_cidrs` to your own \
             addresses."
                .to_owned()
        } else if self.get("tailscale") == false && !self.has_public_endpoint() {
            "without Tailscale, nobody can reach private APIs. Keep Tailscale, or set \
             `public_endpoint` to `true`."
                .to_owned()
        } else {
            return Ok(());
        };
        Err(Error::Usage(format!("{file}: {problem}")).into())
    }

    /// Returns whether the clusters refuse images without a signature of `image_signer`.
    pub fn requires_signatures(&self) -> bool {
        self.get("require_signatures") == true
    }

    /// Returns the keys whose CIDR blocks have more public addresses than a /8, which is more than
    /// one organization has.
    pub fn open_to_the_internet(&self) -> impl Iterator<Item = &str> {
        let is_open = |value: &Json| {
            let sizes = cidr_blocks(value)
                .filter(|block| !(block.network().is_private() && block.broadcast().is_private()))
                .map(|block| u64::from(block.hostmask().to_bits()) + 1);
            sizes.sum::<u64>() > 1 << 24
        };
        self.0
            .iter()
            .filter(move |(_, value)| is_open(value))
            .map(|(key, _)| key.as_str())
    }

    /// Returns whether the images need credentials.
    pub fn has_private_registry(&self) -> bool {
        self.get("private_registry") == true
    }

    /// Returns whether the APIs of private regions have public addresses.
    pub(crate) fn has_public_endpoint(&self) -> bool {
        self.get("admin_cidrs").is_array() && self.get("public_endpoint") != false
    }

    /// Returns whether the regions have Tailscale's subnet routers.
    pub fn has_tailscale(&self, environment: &Environment) -> bool {
        environment.declares("tailscale") && self.get("tailscale") != false
    }

    /// Returns the text of the file. Settings without a value are comments.
    pub(crate) fn to_yaml(&self, environment: &Environment) -> String {
        let name = environment.name();
        let mut text = format!(
            "# Your own values for {name}. After a change, run `flux inferadb init {name}` and \
             commit the result.\n# Sizes and versions are in {}/terraform.tfvars.\n",
            environment.terraform_folder()
        );
        for Setting {
            key,
            description,
            example,
            ..
        } in SETTINGS
            .iter()
            .filter(|setting| setting.applies_to(environment))
        {
            let _ = match self.0.get(*key) {
                Some(value) => writeln!(text, "\n# {description}.\n{key}: {value}"),
                None => writeln!(text, "\n# {description}.\n# {key}: {example}"),
            };
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use inferadb_go_compat::yaml;

    fn check(key: &str, value: &Json) -> Result<(), String> {
        SETTINGS
            .iter()
            .find(|setting| setting.key == key)
            .unwrap()
            .check(value)
    }

    #[test]
    fn every_example_is_valid() {
        for setting in SETTINGS {
            assert_eq!(
                setting.check(&yaml::parse_one(setting.example).unwrap().to_json()),
                Ok(())
            );
        }
    }

    #[test]
    fn refuses_values_that_would_mean_something_else() {
        for (key, value) in [
            ("account", json!(123_456_789_012_u64)),
            (
                "git_url",
                json!("https://me:hunter2@github.com/example/deploy.git"),
            ),
            ("git_url", json!("http://github.com/example/deploy.git")),
            ("git_url", json!("http://127.0.0.1.example.com/deploy.git")),
            ("git_url", json!("ssh://git:hunter2@example.com/deploy.git")),
            (
                "git_url",
                json!("ssh://-oProxyCommand@example.com/deploy.git"),
            ),
            ("git_url", json!("ssh://git@example.com:2222/deploy.git")),
            ("git_url", json!("ssh://git@example.com/a';b")),
            ("image_repository", json!("ghcr.io")),
            ("image_repository", json!("example/team")),
            ("image_repository", json!("ghcr.io/a', 'docker.io")),
            ("image_signer", json!("")),
            ("image_signer", json!("https://github.com/example/*")),
            ("image_signer", json!("https://example.com/a\nissuer: b")),
            ("allowed_client_cidrs", json!([])),
            ("allowed_client_cidrs", json!(["203.0.113.7/8"])),
            ("domain", json!("example.com\n")),
            ("email", json!("${file(\"x\")}@example.com")),
            ("delegations", json!({"a.example.com": ["${x}"]})),
        ] {
            let error = check(key, &value).unwrap_err();
            assert!(!error.contains("hunter2"), "{error}");
        }
    }
}
