//! Adds an app to an environment's file, and proposes its manifests. The user owns them.

use clap::Args;
use regex::Regex;
use serde_json::{Value as Json, json};

use super::file::Draft;
use crate::environment::file_of;
use crate::error::{EnvironmentError, Result};
use crate::settings::{Component, NO_HEALTH_CHECK, PodSecurity, name_for};
use crate::validation::{check_value, respell_at};

/// The grammar of `github.com/distribution/reference`, without IPv6 addresses.
const IMAGE: &str = r"(?x)
    ^([a-zA-Z0-9-]+(\.[a-zA-Z0-9-]+)*(:[0-9]+)?/)?
    [a-z0-9]+(([._/]|__|-+)[a-z0-9]+)*
    (:[a-zA-Z0-9_][a-zA-Z0-9_.-]{0,127})?
    (@sha256:[a-f0-9]{64}|@sha512:[a-f0-9]{128})?$";

const PATH: &str = "^(/[A-Za-z0-9._-]+)+/?$";
/// The group of a volume, if the user of the image is not known. Each process gets this group.
const VOLUME_GROUP: u32 = 1000;

/// The folder of `apps` with the manifests that several environments share.
const BASE: &str = "base";

/// What the user chooses about a new app.
#[derive(Args, Clone, Debug)]
pub struct NewApp {
    /// Name of the app and of the app's namespace, such as `shop`
    #[arg(value_name = "NAME")]
    pub name: String,
    /// Image with a tag or a digest, such as `ghcr.io/stefanprodan/podinfo:6.9.0`
    #[arg(long)]
    pub image: String,
    /// Port on which the image serves HTTP. Without it and `--host`, the app is a worker
    #[arg(long, requires = "hosts", value_parser = clap::value_parser!(u16).range(1..))]
    pub port: Option<u16>,
    /// Host name in any domain of yours, or below `localhost` on Docker; can be repeated
    #[arg(
        long = "host",
        value_name = "HOST",
        value_delimiter = ',',
        requires = "port"
    )]
    pub hosts: Vec<String>,
    /// Path that answers with 2xx while the app works, or `none`
    #[arg(long, value_name = "PATH", default_value = "/", requires = "port")]
    pub health: String,
    /// ID of the user that runs the image, which gives the app the Pod Security level `restricted`
    /// [default: the image's own user, who can be root, and the level `baseline`]
    #[arg(long, value_name = "ID", value_parser = clap::value_parser!(u32).range(1..=0x7fff_ffff))]
    pub user: Option<u32>,
    /// Variable whose secret value `bootstrap` or `apply` asks for; can be repeated
    #[arg(long = "secret", value_name = "VARIABLE", value_delimiter = ',')]
    pub secrets: Vec<String>,
    /// Only let the app reach this host outside of the cluster, such as `api.stripe.com` or
    /// `*.example.com:587`; can be repeated [default: port 443 of every host]
    #[arg(long, value_name = "HOST", value_delimiter = ',')]
    pub egress: Vec<String>,
    /// Give the app a PostgreSQL database in `DATABASE_URL`, and add the component `postgres`
    #[arg(long)]
    pub postgres: bool,
    /// Mount a volume of 10 GiB at this path. The app then has one pod
    #[arg(long, value_name = "PATH")]
    pub volume: Option<String>,
    /// Release each version as a canary. Requires the component `canaries`
    #[arg(long, conflicts_with = "volume", requires = "port")]
    pub canary: bool,
    /// Region that runs it [default: the active region]
    #[arg(long, conflicts_with = "database")]
    pub region: Option<String>,
    /// Connect the app to the environment's FoundationDB
    #[arg(long)]
    pub database: bool,
    /// Define the app once for staging and production, in `apps/base/NAME`. Each of them then only
    /// has an overlay with its version [default: if that folder exists]
    #[arg(long)]
    pub base: bool,
}

impl Draft {
    /// Adds an app, and returns the paths and the texts of its manifests. Nothing is written before
    /// [`Draft::save_with`].
    pub fn add_app(&mut self, new: &NewApp) -> Result<Vec<(String, String)>> {
        let usage = EnvironmentError::Usage;
        let mut hosts = json!(new.hosts);
        respell_at(&["apps", &new.name, "hosts"], &mut hosts);
        let new = &NewApp {
            hosts: serde_json::from_value(hosts).unwrap_or_default(),
            ..new.clone()
        };
        let name = &new.name;
        let folder = format!("apps/{}/{name}", self.name);
        let (image, publisher) = full_name(&new.image).map_err(usage)?;
        let is_own = |it: &str| image.starts_with(&format!("{it}/"));
        let is_own = self.get("image_repository").as_str().is_some_and(is_own);
        let entry = self.entry_of(new, (!is_own).then_some(&publisher))?;
        check_value(&["apps"], &json!({ name: entry })).map_err(usage)?;
        if !self.values["apps"][name].is_null() || self.tree.has_folder(&folder) {
            return Err(usage(format!(
                "{} already has the app `{name}`. Change the app in the environment's file and in \
                 `{folder}`, or choose another name.",
                self.name
            )));
        }
        self.check_options(new).map_err(usage)?;
        let base = self.base_of(new)?;
        let mut components = self.components()?;
        if new.postgres && components.insert(Component::Postgres) {
            self.set("components", json!(components))?;
        }
        self.set(&format!("apps.{name}"), entry)?;

        let is_private = is_own && *self.get("private_registry") == true;
        let mut template = self.template_of(new, is_private)?;
        let Some(base) = base else {
            template.values.push(("@IMAGE@", image));
            return Ok(manifests(new, &template, &folder));
        };
        let (repository, version) = split_version(&image);
        template.values.push(("@IMAGE@", repository.to_owned()));
        template.values.push(("@VERSION@", version));
        let overlay = template.fill(include_str!("app/overlay.yaml.tmpl"));
        let mut files = vec![(format!("{folder}/kustomization.yaml"), overlay)];
        // Each environment has its own key `egress`, so the rule for the outside is in the overlay.
        if new.egress.is_empty() {
            let policy = template.fill(include_str!("app/outside.yaml.tmpl"));
            files.push((format!("{folder}/outside.yaml"), policy));
        }
        if self.tree.has_folder(&base) {
            self.check_base(new, &base, repository)?;
        } else {
            template.set("egress", true);
            files.extend(manifests(new, &template, &base));
        }
        Ok(files)
    }

    /// Fails for an option that the existing manifests would ignore, or that they need.
    fn check_base(&self, new: &NewApp, base: &str, image: &str) -> Result<()> {
        let texts = self.tree.files_below(base).into_iter();
        let text: String = texts.filter_map(|file| self.tree.text(file).ok()).collect();
        let words: Vec<&str> = text
            .split(|it: char| it.is_whitespace() || "\"',}".contains(it))
            .collect();
        let has = |word: &str| words.contains(&word);
        let port = new.port.map(|port| port.to_string());
        let options = [
            ("--image", has(image)),
            ("--port", port.is_none_or(|port| has(&port))),
            ("--volume", new.volume.as_deref().is_none_or(has)),
            ("--user", new.user.is_none() || has("runAsUser:")),
            ("--canary", !new.canary || has("Canary")),
            ("--postgres", new.postgres == has("postgresql.cnpg.io/v1")),
            ("--database", new.database == has("inferadb.com/storage:")),
        ];
        match options.iter().find(|(_, fits)| !fits) {
            Some((option, _)) => Err(EnvironmentError::Usage(format!(
                "`{option}` does not fit the manifests in `{base}`, which this environment would \
                 share. Pass the options with which they were created, and patch the differences \
                 in the overlay."
            ))),
            None => Ok(()),
        }
    }

    /// Returns the folder that the app shares with other environments. The manifests of dev and of
    /// a trial differ, and would leave production with one instance of PostgreSQL.
    fn base_of(&self, new: &NewApp) -> Result<Option<String>> {
        let folder = format!("apps/{BASE}/{}", new.name);
        let is_taken = self.name == BASE || self.tree.has_file(&file_of(BASE));
        let problem = match (self.profile()?.is_full(), is_taken) {
            (true, false) => {
                return Ok((new.base || self.tree.has_folder(&folder)).then_some(folder));
            }
            _ if !new.base => return Ok(None),
            (false, _) => "only staging and production have the same manifests",
            (true, true) => "`apps/base` belongs to the environment `base`",
        };
        Err(EnvironmentError::Usage(format!(
            "{problem}. Leave out `--base`."
        )))
    }

    fn check_options(&self, new: &NewApp) -> Result<(), String> {
        if new.canary && !Component::Canaries.is_in(&self.values) {
            return Err(format!(
                "`--canary` requires the component `canaries`. Run `flux inferadb init {} --with \
                 monitoring,canaries` first.",
                self.name
            ));
        }
        let is_path = |path: &&String| Regex::new(PATH).is_ok_and(|it| it.is_match(path));
        match new.volume.as_ref().filter(|path| !is_path(path)) {
            Some(path) => Err(format!(
                "`{path}` is not a path in the container. Use one such as `/data`."
            )),
            None => Ok(()),
        }
    }

    /// Returns the app's entry in the environment's file.
    fn entry_of(&self, new: &NewApp, other_publisher: Option<&String>) -> Result<Json> {
        let mut entry = match new.port {
            Some(_) => json!({ "hosts": new.hosts, "health": new.health }),
            None => json!({ "health": NO_HEALTH_CHECK }),
        };
        if new.database {
            entry["database"] = json!(true);
        } else if let Some(region) = &new.region {
            entry["regions"] = json!([region]);
        } else {
            entry["regions"] = json!([self.environment()?.active_region()]);
        }
        if new.user.is_none() {
            entry["pod_security"] = json!(PodSecurity::Baseline);
        }
        if new.postgres {
            entry["postgres"] = json!(true);
        }
        if !new.egress.is_empty() {
            entry["egress"] = new.egress.iter().map(|it| it.to_lowercase()).collect();
        }
        if !new.secrets.is_empty() {
            entry["secrets"] = json!(new.secrets);
        }
        if let Some(publisher) = other_publisher.filter(|_| Component::Policies.is_in(&self.values))
        {
            entry["registries"] = json!([publisher]);
        }
        Ok(entry)
    }

    fn template_of(&self, new: &NewApp, is_private: bool) -> Result<Template> {
        let profile = self.profile()?;
        let when = if profile.is_on_cloud() {
            "at the merge".to_owned()
        } else {
            format!("when you run `flux inferadb bootstrap {}`", self.name)
        };
        let has_volume = new.volume.is_some();
        let host = new.hosts.first().map(|it| name_for(it));
        Ok(Template {
            conditions: vec![
                ("canary", new.canary),
                ("cloud", profile.is_on_cloud()),
                ("database", new.database),
                ("egress", !new.egress.is_empty()),
                ("full", profile.is_full()),
                (
                    "health",
                    new.port.is_some() && new.health != NO_HEALTH_CHECK,
                ),
                ("mounts", has_volume || new.database),
                ("postgres", new.postgres),
                ("private", is_private),
                ("scaled", !has_volume && !new.canary),
                ("serves", new.port.is_some()),
                ("tcp", new.port.is_some() && new.health == NO_HEALTH_CHECK),
                ("user", new.user.is_some()),
                ("volume", has_volume),
            ],
            values: vec![
                ("@NAME@", new.name.clone()),
                ("@VARIABLE@", new.name.replace('-', "_").to_uppercase()),
                ("@PORT@", new.port.unwrap_or_default().to_string()),
                ("@HOST@", host.unwrap_or_default()),
                ("@HEALTH@", new.health.clone()),
                ("@USER@", new.user.unwrap_or(VOLUME_GROUP).to_string()),
                ("@VOLUME@", new.volume.clone().unwrap_or_default()),
                ("@WHEN@", when),
            ],
        })
    }
}

/// Returns the paths and the texts of an app's manifests.
fn manifests(new: &NewApp, template: &Template, folder: &str) -> Vec<(String, String)> {
    let mut files = vec![
        ("deployment.yaml", include_str!("app/deployment.yaml.tmpl")),
        (
            "network-policy.yaml",
            include_str!("app/network-policy.yaml.tmpl"),
        ),
    ];
    files.extend(new.port.map(|_| {
        if new.canary {
            ("canary.yaml", include_str!("app/canary.yaml.tmpl"))
        } else {
            ("route.yaml", include_str!("app/route.yaml.tmpl"))
        }
    }));
    files.extend(
        new.postgres
            .then_some(("postgres.yaml", include_str!("app/postgres.yaml.tmpl"))),
    );
    let mut list = include_str!("app/kustomization.yaml.tmpl").to_owned();
    list.extend(files.iter().flat_map(|(file, _)| ["  - ", file, "\n"]));
    files.push(("kustomization.yaml", &list));
    let file = |(file, text): &(&str, &str)| (format!("{folder}/{file}"), template.fill(text));
    files.iter().map(file).collect()
}

/// Returns the name of an image, and the entry of kustomize's `images` for its version. That name
/// has passed [`full_name`].
fn split_version(image: &str) -> (&str, String) {
    let start = image.rfind('/').unwrap_or_default();
    let end = image[start..].find([':', '@']).unwrap_or_default();
    let (name, version) = image.split_at(start + end);
    let key = if version.starts_with('@') {
        "digest"
    } else {
        "newTag"
    };
    (
        name,
        format!("{key}: {}", json!(version.trim_start_matches([':', '@']))),
    )
}

/// What the files in `app` are filled with.
struct Template {
    /// Each decides about the lines between `#if NAME` or `#if !NAME`, and `#end`.
    conditions: Vec<(&'static str, bool)>,
    values: Vec<(&'static str, String)>,
}

impl Template {
    fn set(&mut self, condition: &'static str, holds: bool) {
        self.conditions.retain(|(name, _)| *name != condition);
        self.conditions.push((condition, holds));
    }

    fn fill(&self, template: &str) -> String {
        let mut is_included = true;
        let mut text = String::new();
        for line in template.lines() {
            if let Some(condition) = line.strip_prefix("#if ") {
                let expected = (
                    condition.trim_start_matches('!'),
                    !condition.starts_with('!'),
                );
                is_included = self.conditions.contains(&expected);
            } else if line == "#end" {
                is_included = true;
            } else if is_included {
                text.extend([line, "\n"]);
            }
        }
        let replace = |text: String, (key, value): &(&str, String)| text.replace(key, value);
        self.values.iter().fold(text, replace)
    }
}

/// Returns the name of an image with its registry, as Docker completes it, and its publisher.
fn full_name(image: &str) -> Result<(String, String), String> {
    if !Regex::new(IMAGE).is_ok_and(|grammar| grammar.is_match(image)) {
        return Err(format!(
            "`{image}` is not the name of an image. Use one such as `ghcr.io/example/web:1.0.0`."
        ));
    }
    let name = match image.split_once('/') {
        None => format!("docker.io/library/{image}"),
        Some((first, _)) if first.contains(['.', ':']) || first == "localhost" => image.to_owned(),
        Some(_) => format!("docker.io/{image}"),
    };
    let (publisher, last) = name.rsplit_once('/').unwrap_or_default();
    if !last.contains(':') || last.ends_with(":latest") {
        return Err(format!(
            "`{image}` can change without a commit, so no version could be rolled back. Add the \
             tag of a version, or a digest."
        ));
    }
    let publisher = publisher.to_owned();
    Ok((name, publisher))
}
