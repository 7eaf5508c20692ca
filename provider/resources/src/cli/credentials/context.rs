//! Issues the credentials that people and the plugin ask for.

use std::path::Path;

use provider_requests::cluster::{Login, Merged};
use serde_json::{Value as Json, json};
use talos::credentials::{ADMIN_ROLE, expiry};
use tf_provider::{Diagnostic, Diagnostics};
use time::Duration;
use time::format_description::well_known::Rfc3339;
use zeroize::Zeroizing;

use super::config_file::{self, Format};
use super::{off_runtime, renewal};
use crate::cluster::{ADMIN_GROUP, Api};
use crate::credentials::Issuer;
use crate::provider_data::ProviderData;

/// A kubeconfig or talosconfig with one context.
pub(in crate::cli) struct Context {
    format: Format,
    config: Json,
    name: String,
    lifetime: Lifetime,
}

/// How long a context works.
enum Lifetime {
    /// Until this time, in RFC 3339.
    Until(String),
    /// kubectl gets new certificates from this program.
    Renewed,
    /// kubectl logs in at the identity provider.
    Oidc,
}

impl Lifetime {
    /// Reads the end of the certificate in a kubeconfig or talosconfig.
    fn of(config: &str) -> Result<Self, Diagnostic> {
        let end = expiry(config).and_then(|end| end.format(&Rfc3339).ok());
        end.map(Self::Until).ok_or_else(unreadable)
    }
}

impl Context {
    pub(in crate::cli) async fn kubernetes(
        provider: &ProviderData,
        cluster_id: &str,
        ttl: Duration,
        login: &Login,
    ) -> Result<Self, Diagnostics> {
        let issuer = Issuer::open(provider, cluster_id, "`CLUSTER_ID`", Api::Kubernetes).await?;
        let admins = vec![ADMIN_GROUP.to_owned()];
        // Each set of groups has its own context, so that a viewer's certificate does not replace
        // an admin's.
        let (mut config, role, lifetime) = match login {
            Login::Oidc {
                issuer_url,
                client_id,
            } => {
                let mut config = parse_issued(&issuer.kubeconfig_without_credentials()?)?;
                set(
                    &mut config,
                    "/users/0/user",
                    oidc_login(issuer_url, client_id),
                );
                (config, "oidc".to_owned(), Lifetime::Oidc)
            }
            Login::Renewed => {
                let credentials = issuer.kubernetes(None, &admins, ttl).await?;
                let mut config = parse_issued(&credentials.kubeconfig)?;
                let renewal = renewal::start(cluster_id, ttl, &credentials).await?;
                set(&mut config, "/users/0/user", renewal);
                (config, "admin".to_owned(), Lifetime::Renewed)
            }
            Login::Certificate { user, groups } => {
                let (groups, role) = if groups.is_empty() || *groups == admins {
                    (&admins, "admin".to_owned())
                } else {
                    (groups, groups.join("+"))
                };
                let credentials = issuer.kubernetes(user.as_deref(), groups, ttl).await?;
                let text = &credentials.kubeconfig;
                (parse_issued(text)?, role, Lifetime::of(text)?)
            }
        };
        let name = format!("{role}@{}", issuer.cluster_name());
        for pointer in [
            "/users/0/name",
            "/contexts/0/name",
            "/contexts/0/context/user",
            "/current-context",
        ] {
            set(&mut config, pointer, json!(name));
        }
        Ok(Self {
            format: Format::Kubeconfig,
            config,
            name,
            lifetime,
        })
    }

    /// Without roles, the context is an admin's.
    pub(in crate::cli) async fn talos(
        provider: &ProviderData,
        cluster_id: &str,
        ttl: Duration,
        roles: &[String],
    ) -> Result<Self, Diagnostics> {
        let issuer = Issuer::open(provider, cluster_id, "`CLUSTER_ID`", Api::Talos).await?;
        let cluster = issuer.cluster_name();
        let admin = [ADMIN_ROLE.to_owned()];
        let (roles, name) = if roles.is_empty() || roles == admin {
            (admin.as_slice(), cluster.to_owned())
        } else {
            (roles, format!("{}@{cluster}", roles.join("+")))
        };
        let text = issuer.talosconfig(roles, ttl)?;
        let context = &parse_issued(&text)?["contexts"][cluster];
        Ok(Self {
            format: Format::Talosconfig,
            config: json!({ "context": name, "contexts": { &name: context } }),
            name,
            lifetime: Lifetime::of(&text)?,
        })
    }

    pub(in crate::cli) fn to_yaml(&self) -> Result<Zeroizing<String>, Diagnostic> {
        config_file::to_yaml(&self.config)
    }

    pub(in crate::cli) async fn merge_into(self, path: &Path) -> Result<Merged, Diagnostic> {
        let file = path.to_owned();
        let other_contexts =
            off_runtime(move || config_file::merge(&file, self.format, &self.config)).await?;
        Ok(Merged {
            file: path.to_string_lossy().into_owned(),
            context: self.name,
            other_contexts,
            oidc: matches!(self.lifetime, Lifetime::Oidc),
            expires: match self.lifetime {
                Lifetime::Until(end) => Some(end),
                Lifetime::Renewed | Lifetime::Oidc => None,
            },
        })
    }
}

/// Returns the user of a kubeconfig who logs in with int128/kubelogin.
fn oidc_login(issuer_url: &str, client_id: &str) -> Json {
    json!({ "exec": {
        "apiVersion": renewal::API_VERSION,
        "command": "kubectl",
        "args": [
            "oidc-login",
            "get-token",
            format!("--oidc-issuer-url={issuer_url}"),
            format!("--oidc-client-id={client_id}"),
            "--oidc-extra-scope=email",
        ],
        "interactiveMode": "IfAvailable",
    } })
}

fn parse_issued(text: &str) -> Result<Json, Diagnostic> {
    serde_saphyr::from_str(text).map_err(|_| unreadable())
}

fn unreadable() -> Diagnostic {
    Diagnostic::error("Cannot read the new credentials")
        .detail("This is a bug in the provider. Please report it.")
}

fn set(config: &mut Json, pointer: &str, value: Json) {
    if let Some(field) = config.pointer_mut(pointer) {
        *field = value;
    }
}
