//! Control: users, organizations, vaults, clients and tokens.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use test_server::{Request, Response};

use crate::error;

/// All IDs are odd and above 2^53, so a client that rounds one finds nothing.
const FIRST_ID: u64 = 7_412_093_846_120_398_849;

#[derive(Default)]
pub(crate) struct Control {
    issued_ids: u64,
    users: BTreeMap<u64, User>,
    /// The user of each session.
    pub(crate) sessions: BTreeMap<u64, u64>,
    /// By access token.
    tokens: BTreeMap<String, Grant>,
    pub(crate) secrets: Vec<String>,
}

struct User {
    email: String,
    password: String,
    organization: Option<u64>,
    /// Whether each has an active refresh token.
    vaults: BTreeMap<u64, bool>,
    /// Whether each has a certificate.
    clients: BTreeMap<u64, bool>,
    /// The names of its vaults and clients, each with its collection.
    names: BTreeSet<String>,
}

#[derive(Clone, Copy)]
pub(crate) struct Grant {
    pub(crate) vault: u64,
    pub(crate) can_write: bool,
}

impl Control {
    pub(crate) fn records(&self) -> usize {
        self.users
            .values()
            .map(|user| 1 + usize::from(user.organization.is_some()) + user.vaults.len())
            .sum()
    }

    pub(crate) fn grant(&self, token: &str) -> Option<Grant> {
        self.tokens.get(token).copied()
    }

    pub(crate) fn answer(&mut self, path: &str, request: &Request) -> Response {
        match (request.method.as_str(), path) {
            ("POST", "auth/register") => self.register(request),
            ("POST", "auth/login/password") => self.log_in(request),
            ("POST", _) if !self.reserve_name(path, request) => {
                error(409, "This name already exists in this organization")
            }
            _ => self.answer_user(path, request),
        }
    }

    /// Returns `false` for a second vault or client with one name, which `create` refuses in
    /// control's repository/vault.rs and repository/client.rs.
    fn reserve_name(&mut self, path: &str, request: &Request) -> bool {
        let is_unique = path.ends_with("/vaults") || path.ends_with("/clients");
        let user = self.user_of(request).and_then(|id| self.users.get_mut(&id));
        match (user, request.json()["name"].as_str()) {
            (Some(user), Some(name)) if is_unique => user.names.insert(format!("{path}/{name}")),
            _ => true,
        }
    }

    fn user_of(&self, request: &Request) -> Option<u64> {
        let mut cookies = request.header("cookie")?.split("; ");
        let session = cookies.find_map(|cookie| cookie.strip_prefix("infera_session="))?;
        self.sessions.get(&session.parse().ok()?).copied()
    }

    fn answer_user(&mut self, path: &str, request: &Request) -> Response {
        let method = request.method.as_str();
        let parts = path.split('/').collect::<Vec<_>>();
        let id = self.next_id();
        let user_id = self.user_of(request).unwrap_or_default();
        let Some(user) = self.users.get_mut(&user_id) else {
            return error(401, "No session cookie found");
        };
        let number = |text: &str| text.parse::<u64>().unwrap_or_default();
        let rest = match (method, parts.as_slice()) {
            ("DELETE", ["users", "me"]) if user.organization.is_some() => {
                return error(
                    400,
                    "Cannot delete account while being the only owner of organization",
                );
            }
            ("DELETE", ["users", "me"]) => {
                self.users.remove(&user_id);
                return Response::json(
                    200,
                    &json!({ "message": "User account deleted successfully" }),
                );
            }
            ("POST", ["tokens", "revoke", "vault", vault])
                if user.vaults.contains_key(&number(vault)) =>
            {
                let revoked = user.vaults.insert(number(vault), false) == Some(true);
                return Response::json(201, &json!({ "revoked_count": u8::from(revoked) }));
            }
            (_, ["organizations", organization, rest @ ..])
                if user.organization == Some(number(organization)) =>
            {
                rest
            }
            _ => return error(404, "Not found"),
        };
        let is_named = request.json()["name"].is_string();
        match (method, rest) {
            ("POST", ["vaults"]) if is_named => {
                user.vaults.insert(id, false);
                Response::json(
                    201,
                    &json!({ "vault": { "id": id, "sync_status": "FAILED" } }),
                )
            }
            ("POST", ["clients"]) if is_named => {
                user.clients.insert(id, false);
                Response::json(201, &json!({ "client": { "id": id } }))
            }
            ("POST", ["clients", client, "certificates"])
                if is_named && user.clients.contains_key(&number(client)) =>
            {
                user.clients.insert(number(client), true);
                let key = format!("private-key-{id}");
                self.secrets.push(key.clone());
                Response::json(
                    201,
                    &json!({ "certificate": { "kid": format!("cert-{id}") }, "private_key": key }),
                )
            }
            ("POST", ["vaults", vault, "tokens"]) if user.vaults.contains_key(&number(vault)) => {
                if !user
                    .clients
                    .values()
                    .any(|has_certificate| *has_certificate)
                {
                    return error(404, "No active clients found");
                }
                user.vaults.insert(number(vault), true);
                let token = format!("access-token-{id}");
                let grant = Grant {
                    vault: number(vault),
                    can_write: request.json()["requested_role"] == "write",
                };
                self.tokens.insert(token.clone(), grant);
                self.secrets.push(token.clone());
                Response::json(201, &json!({ "access_token": token }))
            }
            ("GET", ["vaults", vault]) if user.vaults.contains_key(&number(vault)) => {
                Response::json(200, &json!({ "id": number(vault) }))
            }
            ("DELETE", ["vaults", vault]) => match user.vaults.get(&number(vault)) {
                None => error(404, "Vault not found"),
                Some(true) => error(400, "Cannot delete vault with 1 active refresh token."),
                Some(false) => {
                    user.vaults.remove(&number(vault));
                    Response::empty(204)
                }
            },
            ("DELETE", []) if !user.vaults.is_empty() => {
                error(400, "Cannot delete organization with 1 active vault.")
            }
            ("DELETE", []) => {
                user.organization = None;
                Response::json(
                    200,
                    &json!({ "message": "Organization deleted successfully" }),
                )
            }
            _ => error(404, "Not found"),
        }
    }

    fn register(&mut self, request: &Request) -> Response {
        let body = request.json();
        let [Some(_), Some(email), Some(password)] =
            ["name", "email", "password"].map(|key| body[key].as_str())
        else {
            return Response::new(
                422,
                "Failed to deserialize the JSON body into the target type",
            );
        };
        if !(12..=128).contains(&password.len()) || !email.contains('@') || !email.contains('.') {
            return error(400, "Invalid email or password");
        }
        if self.users.values().any(|user| user.email == email) {
            return error(400, &format!("Email '{email}' is already in use"));
        }
        let id = self.next_id();
        let organization = self.next_id();
        let user = User {
            email: email.to_owned(),
            password: password.to_owned(),
            organization: Some(organization),
            vaults: [].into(),
            clients: [].into(),
            names: [].into(),
        };
        self.users.insert(id, user);
        self.secrets.push(password.to_owned());
        self.start_session(id, &json!({ "default_organization_id": organization }))
    }

    fn log_in(&mut self, request: &Request) -> Response {
        let user = self.users.iter().find(|(_, user)| {
            request.json()["email"] == user.email && request.json()["password"] == user.password
        });
        match user {
            Some((&id, _)) => self.start_session(id, &json!({ "user_id": id })),
            None => error(401, "Invalid email or password"),
        }
    }

    fn start_session(&mut self, user: u64, body: &Value) -> Response {
        let session = self.next_id();
        self.sessions.insert(session, user);
        self.secrets.push(session.to_string());
        Response::json(200, body).with_header(
            "set-cookie",
            &format!(
                "infera_session={session}; HttpOnly; SameSite=Lax; Secure; Path=/; Max-Age=86400"
            ),
        )
    }

    fn next_id(&mut self) -> u64 {
        self.issued_ids += 1;
        FIRST_ID + 2 * self.issued_ids
    }
}
