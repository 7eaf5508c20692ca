//! Adds an app to an environment's file, and proposes its manifests. The user owns them.

use clap::Args;
use regex::Regex;
use serde_json::json;

use super::file::Draft;
use crate::error::{EnvironmentError, Result};
use crate::settings::Component;
use crate::validation::check_value;

/// The grammar of `github.com/distribution/reference`, without IPv6 addresses.
const IMAGE: &str = r"(?x)
    ^([a-zA-Z0-9-]+(\.[a-zA-Z0-9-]+)*(:[0-9]+)?/)?
    [a-z0-9]+(([._/]|__|-+)[a-z0-9]+)*
    (:[a-zA-Z0-9_][a-zA-Z0-9_.-]{0,127})?
    (@sha256:[a-f0-9]{64}|@sha512:[a-f0-9]{128})?$";

const DATABASE_LABEL: &str = include_str!("app/database-label.yaml.tmpl");
const DATABASE_MOUNTS: &str = include_str!("app/database-mounts.yaml.tmpl");

/// What the user chooses about a new app.
#[derive(Args, Clone, Debug)]
pub struct NewApp {
    /// Name of the app and of its namespace, such as `shop`
    #[arg(value_name = "NAME")]
    pub name: String,
    /// Image with a tag or a digest, such as `ghcr.io/stefanprodan/podinfo:6.9.0`
    #[arg(long)]
    pub image: String,
    /// Port on which the image serves HTTP
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..))]
    pub port: u16,
    /// Host name in any domain of yours, or below `localhost` on Docker; can be repeated
    #[arg(
        long = "host",
        value_name = "HOST",
        value_delimiter = ',',
        required = true
    )]
    pub hosts: Vec<String>,
    /// Path that answers with 2xx while the app works
    #[arg(long, value_name = "PATH", default_value = "/")]
    pub health: String,
    /// Connect it to the environment's FoundationDB
    #[arg(long)]
    pub database: bool,
    /// ID of the user that runs the image. No app may run as root
    #[arg(long, value_name = "ID", default_value_t = 65532, value_parser = clap::value_parser!(u32).range(1..=0x7fff_ffff))]
    pub user: u32,
}

impl Draft {
    /// Adds an app, and returns the paths and the texts of its manifests. Nothing is written before
    /// [`Draft::save_with`].
    pub fn add_app(&mut self, new: &NewApp) -> Result<Vec<(String, String)>> {
        let usage = EnvironmentError::Usage;
        let name = &new.name;
        let folder = format!("apps/{}/{name}", self.name);
        let (image, publisher) = full_name(&new.image).map_err(usage)?;
        let has = |component: Component| component.is_in(&self.values);
        let (has_canaries, has_policies) = (has(Component::Canaries), has(Component::Policies));
        let is_own = |it: &str| image.starts_with(&format!("{it}/"));
        let is_own = self.get("image_repository").as_str().is_some_and(is_own);
        let mut entry = json!({ "hosts": new.hosts, "health": new.health });
        if has_policies && !is_own {
            entry["registries"] = json!([publisher]);
        }
        if new.database {
            entry["database"] = json!(true);
        }
        check_value(&["apps"], &json!({ name: entry })).map_err(usage)?;
        if !self.values["apps"][name].is_null() || self.tree.has_folder(&folder) {
            return Err(usage(format!(
                "{} already has the app `{name}`. Change it in the environment's file and in \
                 `{folder}`, or choose another name.",
                self.name
            )));
        }
        self.set(&format!("apps.{name}"), entry)?;

        let mut files = vec![
            ("deployment.yaml", include_str!("app/deployment.yaml.tmpl")),
            (
                "network-policy.yaml",
                include_str!("app/network-policy.yaml.tmpl"),
            ),
        ];
        files.push(if has_canaries {
            ("canary.yaml", include_str!("app/canary.yaml.tmpl"))
        } else {
            ("route.yaml", include_str!("app/route.yaml.tmpl"))
        });
        let mut list = include_str!("app/kustomization.yaml.tmpl").to_owned();
        list.extend(files.iter().flat_map(|(file, _)| ["  - ", file, "\n"]));
        files.push(("kustomization.yaml", &list));
        let is_private = is_own && *self.get("private_registry") == true;
        let pull_secrets = if is_private {
            "[{ name: registry }]"
        } else {
            "[]"
        };
        let when = if *self.get("profile") == "dev" {
            format!("when you run `flux inferadb bootstrap {}`", self.name)
        } else {
            "at the merge".to_owned()
        };
        let for_database = |lines: &str| if new.database { lines } else { "" }.to_owned();
        let values = [
            ("@DATABASE_LABEL@\n", for_database(DATABASE_LABEL)),
            ("@DATABASE_MOUNTS@\n", for_database(DATABASE_MOUNTS)),
            ("@NAME@", name.clone()),
            ("@IMAGE@", image),
            ("@PORT@", new.port.to_string()),
            ("@HEALTH@", new.health.clone()),
            ("@USER@", new.user.to_string()),
            ("@PULL_SECRETS@", pull_secrets.to_owned()),
            ("@WHEN@", when),
        ];
        let fill = |template: &str| {
            let replace = |text: String, (key, value): &(&str, String)| text.replace(key, value);
            values.iter().fold(template.to_owned(), replace)
        };
        let file = |(file, template): &(&str, &str)| (format!("{folder}/{file}"), fill(template));
        Ok(files.iter().map(file).collect())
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
