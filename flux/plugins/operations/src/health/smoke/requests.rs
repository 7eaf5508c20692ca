//! The requests of the smoke test, and what their answers mean.

use http::{Method, StatusCode, header};
use inferadb_terminal::error::{Error, ErrorKind, Result};
use serde_json::{Value, json};

use super::client::{Client, Credentials, Response};
use super::{Target, region};
use crate::output::one_line;
use crate::output::secret::Secret;

const NAME: &str = "smoke-test";

/// One run. It remembers what it has created in control.
pub(super) struct Session<'a> {
    target: &'a Target,
    client: Client<'a>,
    password: Secret,
    cookie: Secret,
    token: Secret,
    /// IDs are above 2^53, so they must never become floating-point numbers.
    organization: Option<u64>,
    vault: Option<u64>,
}

impl<'a> Session<'a> {
    pub(super) fn new(target: &'a Target) -> Result<Self> {
        let (cookie, token) = Default::default();
        Ok(Self {
            target,
            client: Client::new(target.inferadb()?)?,
            password: Secret::random(32),
            cookie,
            token,
            organization: None,
            vault: None,
        })
    }

    /// Continues as the same user in another region.
    pub(super) fn move_to(&mut self, target: &'a Target) -> Result<()> {
        self.client = Client::new(target.inferadb()?)?;
        self.target = target;
        Ok(())
    }

    pub(super) async fn tls(&self) -> Result<String> {
        self.client.certificate().await
    }

    pub(super) async fn region(&self) -> Result<String> {
        let cluster = &self.target.cluster;
        let response = self
            .call(Method::GET, "/healthz", Credentials::None, None)
            .await?;
        region::check(cluster, &response)
    }

    pub(super) async fn token(&mut self) -> Result<String> {
        // No mail can be delivered to this domain (RFC 2606).
        let email = format!(
            "{NAME}-{}@smoke.invalid",
            Secret::random(12).expose().to_lowercase()
        );
        let user = json!({ "name": NAME, "email": email, "password": self.password.expose() });
        let response = self
            .call(
                Method::POST,
                "/control/v1/auth/register",
                Credentials::None,
                Some(&user),
            )
            .await?;
        let cookies = response
            .headers
            .get_all(header::SET_COOKIE)
            .iter()
            .filter_map(|cookie| cookie.to_str().ok()?.split(';').next());
        self.cookie = cookies.collect::<Vec<_>>().join("; ").into();
        let organization = field(&response, "/default_organization_id", Value::as_u64)?;
        self.organization = Some(organization);

        let base = format!("/control/v1/organizations/{organization}");
        let named = json!({ "name": NAME });
        let vault = field(
            &self.post(&format!("{base}/vaults"), &named).await?,
            "/vault/id",
            Value::as_u64,
        )?;
        self.vault = Some(vault);
        // Control signs the token with the key of a client.
        let client = field(
            &self.post(&format!("{base}/clients"), &named).await?,
            "/client/id",
            Value::as_u64,
        )?;
        self.post(&format!("{base}/clients/{client}/certificates"), &named)
            .await?;
        self.renew_token().await
    }

    pub(super) async fn renew_token(&mut self) -> Result<String> {
        let (organization, vault) = self
            .organization
            .zip(self.vault)
            .ok_or_else(|| Error::new("the test has no vault"))?;
        let request = json!({ "requested_role": "write", "access_token_ttl": 300 });
        let response = self
            .post(
                &format!("/control/v1/organizations/{organization}/vaults/{vault}/tokens"),
                &request,
            )
            .await?;
        self.token = field(&response, "/access_token", |token| {
            token.as_str().map(str::to_owned)
        })?
        .into();
        Ok("control issued a token for a temporary vault".to_owned())
    }

    pub(super) async fn write(&self) -> Result<String> {
        let body = json!({ "relationships": [{ "resource": "document:smoke", "relation": "viewer", "subject": "user:alice" }] });
        match field(
            &self.ask_engine("relationships/write", &body).await?,
            "/relationships_written",
            Value::as_u64,
        )? {
            1 => Ok("user:alice is a viewer of document:smoke".to_owned()),
            count => Err(Error::new(format!(
                "the engine wrote {count} relationships instead of 1"
            ))
            .next(self.logs("engine"))),
        }
    }

    pub(super) async fn allow(&self) -> Result<String> {
        if field(
            &self
                .ask_engine("evaluation", &evaluation("alice", "smoke"))
                .await?,
            "/decision",
            Value::as_bool,
        )? {
            Ok("user:alice is allowed".to_owned())
        } else {
            Err(
                Error::new("the engine denied what the test has just written")
                    .next(self.logs("engine")),
            )
        }
    }

    pub(super) async fn deny(&self) -> Result<String> {
        // `evaluation` answers a denial with 500, which would count against a canary.
        let response = self
            .ask_engine(
                "evaluations",
                &json!({ "evaluations": [evaluation("bob", "smoke")] }),
            )
            .await?;
        if field(&response, "/evaluations/0/decision", Value::as_bool)? {
            Err(
                Error::new("the engine allowed user:bob, who has no permission")
                    .next("Roll back the engine's image."),
            )
        } else {
            Ok("user:bob is denied".to_owned())
        }
    }

    /// Deletes the user and what it owns, in the only order that control accepts.
    pub(super) async fn clean_up(&self) -> Result<()> {
        let Some(organization) = self.organization else {
            return Ok(());
        };
        let base = format!("/control/v1/organizations/{organization}");
        let from = Credentials::Cookie(&self.cookie);
        if let Some(vault) = self.vault {
            self.post(
                &format!("/control/v1/tokens/revoke/vault/{vault}"),
                &json!({}),
            )
            .await?;
            self.call(
                Method::DELETE,
                &format!("{base}/vaults/{vault}"),
                from,
                None,
            )
            .await?;
        }
        self.call(Method::DELETE, &base, from, None).await?;
        self.call(Method::DELETE, "/control/v1/users/me", from, None)
            .await
            .map(drop)
    }

    async fn post(&self, path: &str, body: &Value) -> Result<Response> {
        self.call(
            Method::POST,
            path,
            Credentials::Cookie(&self.cookie),
            Some(body),
        )
        .await
    }

    pub(super) async fn ask_engine(&self, path: &str, body: &Value) -> Result<Response> {
        self.call(
            Method::POST,
            &format!("/access/v1/{path}"),
            Credentials::Token(&self.token),
            Some(body),
        )
        .await
    }

    /// Sends a request that must succeed.
    async fn call(
        &self,
        method: Method,
        path: &str,
        from: Credentials<'_>,
        body: Option<&Value>,
    ) -> Result<Response> {
        let response = self.client.send(method.clone(), path, from, body).await?;
        if response.status.is_success() {
            return Ok(response);
        }
        let message = self.message(&response);
        let next = self.advice(path, response.status, &message);
        let separator = if message.is_empty() { "" } else { ": " };
        let status = response.status.as_u16();
        let error = Error::new(format!(
            "{method} {path} answered {status}{separator}{message}"
        ));
        let kind = if refuses_address(response.status, &message) {
            ErrorKind::Unauthorized
        } else {
            ErrorKind::Other
        };
        Err(error.with_kind(kind).next(next))
    }

    /// Returns the message of an error response. A server can repeat parts of the request in it.
    fn message(&self, response: &Response) -> String {
        let json: Value = serde_json::from_str(response.body.expose()).unwrap_or_default();
        let mut message = json["error"]
            .as_str()
            .unwrap_or(response.body.expose())
            .to_owned();
        let cookies = self
            .cookie
            .expose()
            .split("; ")
            .filter_map(|cookie| Some(cookie.split_once('=')?.1));
        for secret in cookies
            .chain([self.password.expose(), self.token.expose()])
            .filter(|secret| !secret.is_empty())
        {
            message = message.replace(secret, "[redacted]");
        }
        one_line(&message, 200)
    }

    fn advice(&self, path: &str, status: StatusCode, message: &str) -> String {
        let cluster = &self.target.cluster;
        let is_control = path.starts_with("/control/");
        match status.as_u16() {
            503 if message.contains("verify vault") => {
                "Control refuses the engine's calls. Check that control's `CONTROL_API_AUDIENCE` \
                 equals the engine's mesh URL."
                    .to_owned()
            }
            _ if refuses_address(status, message) => {
                "Add this machine's address to `allowed_client_cidrs`.".to_owned()
            }
            429 => "A rate limit applies to this address. Try again in a minute.".to_owned(),
            500.. if path == "/healthz" && cluster.is_standby() => {
                "A standby serves no requests. Test the active cluster.".to_owned()
            }
            404 | 502..=504 => format!(
                "Run `flux inferadb status {}` to see what is not ready.",
                cluster.environment
            ),
            _ => self.logs(if is_control { "control" } else { "engine" }),
        }
    }

    fn logs(&self, component: &str) -> String {
        format!(
            "Read the {component} logs in `flux inferadb support-bundle {}`.",
            self.target.cluster.arguments()
        )
    }
}

pub(super) fn evaluation(user: &str, document: &str) -> Value {
    json!({
        "subject": { "type": "user", "id": user },
        "action": { "name": "viewer" },
        "resource": { "type": "document", "id": document },
    })
}

/// Returns a field of an answer. The error does not quote the answer, which can contain a key.
pub(super) fn field<T>(
    response: &Response,
    pointer: &str,
    read: impl FnOnce(&Value) -> Option<T>,
) -> Result<T> {
    let json: Value = serde_json::from_str(response.body.expose()).unwrap_or_default();
    json.pointer(pointer).and_then(read).ok_or_else(|| {
        Error::new(format!(
            "the answer has no valid `{}`",
            pointer.trim_start_matches('/').replace('/', ".")
        ))
        .next("Check that the images are built from commits that fit this repository.")
    })
}

/// The services answer in JSON, and the gateway in text.
fn refuses_address(status: StatusCode, message: &str) -> bool {
    status == StatusCode::FORBIDDEN && message.contains("RBAC")
}
