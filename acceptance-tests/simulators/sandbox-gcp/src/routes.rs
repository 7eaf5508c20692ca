//! The methods of all services but Compute Engine.

use crate::dns::{records, zones};
use crate::iam::{accounts, policies, pools, roles};
use crate::state::State;
use crate::storage::{buckets, hmac_keys, objects, uploads};
use crate::wire::{Outcome, Reply, Request, check_project};
use crate::{secrets, tokens};

/// Gets the path in the project or service, without a custom verb: `secrets/NAME`, `b/NAME`.
type Handler<T> = fn(&mut State, &Request, &str) -> Outcome<T>;

#[derive(Clone, Copy)]
enum Method {
    Json(Handler<serde_json::Value>),
    Raw(Handler<Reply>),
}

use Method::{Json, Raw};
use sandbox_core::form_encoding::decode;

const GET: Method = Json(|state, _, key| state.get(key).cloned());
const OPERATION: Method = Json(|state, _, key| state.operation(key));
pub(crate) const XML_DOWNLOAD: &str = "objects.download";
const POOLS: &str = "/v1/projects/*/locations/global/workloadIdentityPools";

/// Name in the discovery document, HTTP method, and the rest of the path.
type Methods = &'static [(&'static str, &'static str, &'static str, Method)];

/// Service, start of the paths, and methods.
#[rustfmt::skip]
const ROUTES: &[(&str, &str, Methods)] = &[
    ("oauth2", "", &[
        ("token", "POST", "/token", Json(tokens::refresh)),
        ("userinfo", "GET", "/v1/userinfo", Json(tokens::user_info)),
    ]),
    ("sts", "/v1", &[("v1.token", "POST", "/token", Json(tokens::exchange))]),
    ("iamcredentials", "/v1/projects/-/serviceAccounts", &[
        ("serviceAccounts.generateAccessToken", "POST", "/*:generateAccessToken", Json(tokens::impersonate)),
    ]),
    ("cloudresourcemanager", "/v1/projects/*", &[
        ("projects.get", "GET", "", Json(|_, _, _| Ok(policies::project()))),
        ("projects.getIamPolicy", "POST", ":getIamPolicy", Json(policies::get)),
        ("projects.setIamPolicy", "POST", ":setIamPolicy", Json(policies::set)),
    ]),
    ("iam", "/v1/projects/*/serviceAccounts", &[
        ("serviceAccounts.create", "POST", "", Json(accounts::create)),
        ("serviceAccounts.list", "GET", "", Json(|state, request, _| Ok(accounts::list(state, request)))),
        ("serviceAccounts.get", "GET", "/*", Json(accounts::get)),
        ("serviceAccounts.delete", "DELETE", "/*", Json(accounts::delete)),
        ("serviceAccounts.enable", "POST", "/*:enable", Json(accounts::enable)),
        ("serviceAccounts.getIamPolicy", "POST", "/*:getIamPolicy", Json(policies::get)),
        ("serviceAccounts.setIamPolicy", "POST", "/*:setIamPolicy", Json(policies::set)),
    ]),
    ("iam", "/v1/projects/*/roles", &[
        ("roles.create", "POST", "", Json(roles::create)),
        ("roles.list", "GET", "", Json(|state, request, _| Ok(roles::list(state, request)))),
        ("roles.get", "GET", "/*", GET),
        ("roles.patch", "PATCH", "/*", Json(roles::patch)),
        ("roles.delete", "DELETE", "/*", Json(roles::delete)),
        ("roles.undelete", "POST", "/*:undelete", Json(roles::undelete)),
    ]),
    ("iam", POOLS, &[
        ("workloadIdentityPools.create", "POST", "", Json(pools::create)),
        ("workloadIdentityPools.list", "GET", "", Json(pools::list)),
        ("workloadIdentityPools.get", "GET", "/*", GET),
        ("workloadIdentityPools.patch", "PATCH", "/*", Json(pools::patch)),
        ("workloadIdentityPools.delete", "DELETE", "/*", Json(pools::delete)),
        ("workloadIdentityPools.undelete", "POST", "/*:undelete", Json(pools::undelete)),
        ("operations.get", "GET", "/*/operations/*", OPERATION),
        ("providers.create", "POST", "/*/providers", Json(pools::create)),
        ("providers.list", "GET", "/*/providers", Json(pools::list)),
        ("providers.get", "GET", "/*/providers/*", GET),
        ("providers.patch", "PATCH", "/*/providers/*", Json(pools::patch)),
        ("providers.delete", "DELETE", "/*/providers/*", Json(pools::delete)),
        ("providers.undelete", "POST", "/*/providers/*:undelete", Json(pools::undelete)),
        ("operations.get", "GET", "/*/providers/*/operations/*", OPERATION),
    ]),
    ("secretmanager", "/v1/projects/*/secrets", &[
        ("secrets.create", "POST", "", Json(secrets::create)),
        ("secrets.list", "GET", "", Json(secrets::list)),
        ("secrets.get", "GET", "/*", GET),
        ("secrets.patch", "PATCH", "/*", Json(secrets::patch)),
        ("secrets.delete", "DELETE", "/*", Json(secrets::delete)),
        ("secrets.addVersion", "POST", "/*:addVersion", Json(secrets::add_version)),
        ("versions.get", "GET", "/*/versions/*", Json(secrets::get_version)),
        ("versions.access", "GET", "/*/versions/*:access", Json(secrets::access)),
        ("versions.destroy", "POST", "/*/versions/*:destroy", Json(secrets::destroy_version)),
    ]),
    ("dns", "/dns/v1/projects/*/managedZones", &[
        ("managedZones.list", "GET", "", Json(|state, request, _| Ok(zones::list(state, request)))),
        ("managedZones.create", "POST", "", Json(zones::create)),
        ("managedZones.get", "GET", "/*", Json(|state, _, key| zones::get(state, key))),
        ("managedZones.update", "PUT", "/*", Json(zones::update)),
        ("managedZones.delete", "DELETE", "/*", Json(zones::delete)),
        ("resourceRecordSets.list", "GET", "/*/rrsets", Json(records::list)),
        ("changes.create", "POST", "/*/changes", Json(records::change)),
        ("changes.get", "GET", "/*/changes/*", OPERATION),
    ]),
    ("storage", "/storage/v1/b", &[
        ("buckets.insert", "POST", "", Json(buckets::insert)),
        ("buckets.list", "GET", "", Json(buckets::list)),
        ("buckets.get", "GET", "/*", GET),
        ("buckets.patch", "PATCH", "/*", Json(buckets::patch)),
        ("buckets.delete", "DELETE", "/*", Json(buckets::delete)),
        ("buckets.getIamPolicy", "GET", "/*/iam", Json(buckets::policy)),
        ("buckets.setIamPolicy", "PUT", "/*/iam", Json(buckets::set_policy)),
        ("objects.list", "GET", "/*/o", Json(objects::list)),
        ("objects.get", "GET", "/*/o/*", Raw(objects::get)),
        ("objects.delete", "DELETE", "/*/o/*", Json(objects::delete)),
    ]),
    ("storage", "/storage/v1/projects/*/hmacKeys", &[
        ("hmacKeys.create", "POST", "", Json(hmac_keys::create)),
        ("hmacKeys.list", "GET", "", Json(|state, request, _| Ok(hmac_keys::list(state, request)))),
        ("hmacKeys.update", "PUT", "/*", Json(hmac_keys::update)),
        ("hmacKeys.delete", "DELETE", "/*", Json(hmac_keys::delete)),
    ]),
    ("storage", "/upload/storage/v1/b/*/o", &[
        ("objects.insert", "POST", "", Raw(uploads::start)),
        // The protocol of resumable uploads is not in the discovery document.
        ("uploads.append", "PUT", "", Raw(uploads::append)),
        ("uploads.cancel", "DELETE", "", Raw(uploads::cancel)),
    ]),
];

pub(crate) struct Route {
    pub(crate) service: &'static str,
    pub(crate) action: &'static str,
    pub(crate) key: String,
    project: Option<String>,
    method: Method,
}

impl Route {
    pub(crate) fn find(request: &Request) -> Option<Self> {
        Self::in_table(request).or_else(|| {
            (request.method == "GET" && !request.path.contains("/v1/")).then(|| Self {
                service: "storage",
                action: XML_DOWNLOAD,
                key: decode(&request.path.replace('+', "%2B")),
                project: None,
                method: Raw(objects::download),
            })
        })
    }

    fn in_table(request: &Request) -> Option<Self> {
        ROUTES.iter().find_map(|(service, start, methods)| {
            let fits = |verb: &str, rest: &str| {
                verb == request.method && request.matches(&format!("{start}{rest}"))
            };
            let &(action, _, rest, method) =
                methods.iter().find(|(_, verb, rest, _)| fits(verb, rest))?;
            let path = if rest.contains(':') {
                request.path.rsplit_once(':')?.0
            } else {
                &request.path
            };
            let path = path.split_once("/v1/").unwrap_or_default().1;
            let (project, key) = path
                .strip_prefix("projects/")
                .map(|it| it.split_once('/').unwrap_or((it, "")))
                .unzip();
            let project = project
                .filter(|project| *project != "-" || !start.ends_with("/serviceAccounts"))
                .map(str::to_owned);
            Some(Self {
                service,
                action,
                key: decode(&key.unwrap_or(path).replace('+', "%2B")),
                project,
                method,
            })
        })
    }

    pub(crate) fn execute(&self, state: &mut State, request: &Request) -> Outcome<Reply> {
        self.project.as_deref().map_or(Ok(()), check_project)?;
        match self.method {
            Json(handler) => handler(state, request, &self.key).map(Reply::Json),
            Raw(handler) => handler(state, request, &self.key),
        }
    }
}
