//! Finds credentials in the order of the `hashicorp/google` provider.

use std::fmt::Display;
use std::future::ready;

use clouds::gcp::GcpSettings;
use clouds::{Error, Result};
use google_cloud_auth::credentials::{
    Builder, CacheableResource, Credentials, CredentialsProvider, EntityTag, external_account,
    external_account_authorized_user, impersonated, service_account, user_account,
};
use google_cloud_auth::errors::CredentialsError;
use http::header::AUTHORIZATION;
use http::{Extensions, HeaderMap, HeaderValue};
use serde_json::Value;
use zeroize::Zeroizing;

use crate::failure::missing_credentials;

/// Returns the first of these environment variables that is not empty.
pub(crate) fn variable(names: &[&str]) -> Option<String> {
    names
        .iter()
        .find_map(|name| std::env::var(name).ok().filter(|value| !value.is_empty()))
}

/// Returns the credentials, and their service account if they name one.
pub(crate) fn find(settings: &GcpSettings) -> Result<(Credentials, Option<String>)> {
    // Either setting takes precedence over both variables.
    let (token, key) = match (&settings.access_token, &settings.credentials) {
        (None, None) => (
            variable(&["GOOGLE_OAUTH_ACCESS_TOKEN"]).map(Zeroizing::new),
            variable(&[
                "GOOGLE_CREDENTIALS",
                "GOOGLE_CLOUD_KEYFILE_JSON",
                "GCLOUD_KEYFILE_JSON",
            ])
            .map(Zeroizing::new),
        ),
        (token, key) => (token.clone(), key.clone()),
    };
    let (source, source_account) = match (token, key) {
        (Some(token), _) => (AccessToken::new(&token)?.into(), None),
        (None, Some(key)) => {
            let key = read_key(&key)?;
            let account = service_account_of(&key);
            (from_key(key)?, account)
        }
        (None, None) => {
            let default = Builder::default().build();
            let default = default.map_err(|error| missing_credentials(&error.to_string()))?;
            let file = variable(&["GOOGLE_APPLICATION_CREDENTIALS"]);
            let key = file.and_then(|file| read_key(&file).ok());
            (default, key.as_ref().and_then(service_account_of))
        }
    };
    let account = settings
        .impersonate_service_account
        .clone()
        .or_else(|| variable(&["GOOGLE_IMPERSONATE_SERVICE_ACCOUNT"]));
    let Some(account) = account else {
        return Ok((source, source_account));
    };
    let impersonated = impersonated::Builder::from_source_credentials(source)
        .with_target_principal(&account)
        .build()
        .map_err(|error| invalid("impersonate_service_account", error))?;
    Ok((impersonated, Some(account)))
}

/// Returns the service account that a credentials file belongs to or impersonates.
fn service_account_of(key: &Value) -> Option<String> {
    let impersonated = || {
        let url = key["service_account_impersonation_url"].as_str()?;
        url.rsplit('/').next()?.strip_suffix(":generateAccessToken")
    };
    let email = key["client_email"].as_str().or_else(impersonated);
    email.map(str::to_owned)
}

/// Applies `user_project_override`. Without it, `billing_project` has no effect, as in
/// `hashicorp/google`.
pub(crate) fn with_quota_project(
    source: Credentials,
    settings: &GcpSettings,
    project: &str,
) -> Result<Credentials> {
    let from_variable = || match variable(&["USER_PROJECT_OVERRIDE"])
        .unwrap_or_default()
        .to_lowercase()
        .as_str()
    {
        "1" | "t" | "true" => Ok(true),
        "" | "0" | "f" | "false" => Ok(false),
        _ => Err(invalid(
            "user_project_override",
            "set `USER_PROJECT_OVERRIDE` to `true` or `false`",
        )),
    };
    if !settings
        .user_project_override
        .map_or_else(from_variable, Ok)?
    {
        return Ok(source);
    }
    let billing = settings
        .billing_project
        .clone()
        .or_else(|| variable(&["GOOGLE_BILLING_PROJECT"]));
    let project = HeaderValue::from_str(billing.as_deref().unwrap_or(project))
        .map_err(|_| invalid("billing_project", "it must be the ID of a project"))?;
    Ok(QuotaProject { source, project }.into())
}

fn invalid(setting: &'static str, message: impl Display) -> Error {
    Error::Settings {
        setting,
        message: message.to_string(),
    }
}

/// `key` is JSON, or the path of a file with it. No message quotes it.
fn read_key(key: &str) -> Result<Value> {
    let path = key
        .strip_prefix("~/")
        .zip(std::env::home_dir())
        .map_or_else(|| key.into(), |(path, home)| home.join(path));
    let file = if key.contains('{') {
        None
    } else {
        std::fs::read_to_string(path).ok().map(Zeroizing::new)
    };
    serde_json::from_str(file.as_deref().map_or(key, String::as_str)).map_err(|_| {
        invalid(
            "credentials",
            "it must be JSON, or the path of a readable file with JSON",
        )
    })
}

fn from_key(json: Value) -> Result<Credentials> {
    let credentials = match json["type"].as_str() {
        Some("service_account") => service_account::Builder::new(json).build(),
        Some("authorized_user") => user_account::Builder::new(json).build(),
        Some("external_account") => external_account::Builder::new(json).build(),
        Some("external_account_authorized_user") => {
            external_account_authorized_user::Builder::new(json).build()
        }
        Some("impersonated_service_account") => impersonated::Builder::new(json).build(),
        _ => {
            return Err(invalid(
                "credentials",
                "it must have a `type` such as `service_account` or `external_account`",
            ));
        }
    };
    credentials.map_err(|error| invalid("credentials", error))
}

/// A token that cannot be refreshed. `Debug` hides sensitive headers.
#[derive(Debug)]
struct AccessToken(HeaderValue);

impl AccessToken {
    fn new(token: &str) -> Result<Self> {
        let mut header = HeaderValue::from_str(&Zeroizing::new(format!("Bearer {}", token.trim())))
            .map_err(|_| invalid("access_token", "it must not contain control characters"))?;
        header.set_sensitive(true);
        Ok(Self(header))
    }
}

impl CredentialsProvider for AccessToken {
    fn headers(
        &self,
        _: Extensions,
    ) -> impl Future<Output = std::result::Result<CacheableResource<HeaderMap>, CredentialsError>>
    {
        ready(Ok(CacheableResource::New {
            entity_tag: EntityTag::new(),
            data: HeaderMap::from_iter([(AUTHORIZATION, self.0.clone())]),
        }))
    }
}

/// Replaces the quota project of any kind of credentials.
#[derive(Debug)]
struct QuotaProject {
    source: Credentials,
    project: HeaderValue,
}

impl CredentialsProvider for QuotaProject {
    async fn headers(
        &self,
        extensions: Extensions,
    ) -> std::result::Result<CacheableResource<HeaderMap>, CredentialsError> {
        let mut headers = self.source.headers(extensions).await?;
        if let CacheableResource::New { data, .. } = &mut headers {
            data.insert("x-goog-user-project", self.project.clone());
        }
        Ok(headers)
    }

    async fn try_universe_domain(&self) -> std::result::Result<Option<String>, CredentialsError> {
        self.source.try_universe_domain().await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn never_prints_secrets() {
        for key in [
            "hunter2",
            r#"{"private_key": "hunter2"#,
            r#"{"type": "hunter2"}"#,
        ] {
            let message = read_key(key).and_then(from_key).unwrap_err().to_string();
            assert!(
                message.starts_with("`credentials`: it must") && !message.contains("hunter2"),
                "{message}"
            );
        }
        assert!(!format!("{:?}", AccessToken::new("hunter2").unwrap()).contains("hunter2"));
    }
}
