//! The operations of the API, with the paths of the contract.

mod catalog;
mod domains;
mod droplets;
pub(crate) mod firewalls;
mod images;
mod keys;
mod load_balancers;
mod tags;
mod volumes;
mod vpcs;

use std::collections::BTreeMap;

use serde_json::{Value as Json, json};

use self::Handler::{Create, Delete, Get, List, ListOf, Object};
use crate::contract::LIMITS;
use crate::state::{Refusal, State};

type Outcome = Result<Json, Refusal>;

pub(crate) struct Request<'a> {
    /// The parameters in the path.
    pub(crate) ids: Vec<&'a str>,
    pub(crate) query: &'a BTreeMap<String, String>,
    pub(crate) body: &'a Json,
}

enum Handler {
    List,
    Get,
    Delete,
    /// Gets the last parameter in the path.
    ListOf(fn(&State, &str) -> Result<Vec<Json>, Refusal>),
    /// Gets the body.
    Create(fn(&mut State, &Json) -> Outcome),
    /// Gets the last parameter in the path, and the body.
    Object(fn(&mut State, &str, &Json) -> Outcome),
}

pub(crate) struct Route {
    method: &'static str,
    pub(crate) path: &'static str,
    pub(crate) status: u16,
    pub(crate) kind: &'static str,
    handler: Handler,
}

const fn on(
    method: &'static str,
    path: &'static str,
    status: u16,
    kind: &'static str,
    handler: Handler,
) -> Route {
    Route {
        method,
        path,
        status,
        kind,
        handler,
    }
}

const ROUTES: &[Route] = &[
    on(
        "GET",
        "/v2/account",
        200,
        "account",
        Object(|state, _, _| Ok(catalog::account(state))),
    ),
    on(
        "GET",
        LIMITS,
        200,
        "resource_limit",
        ListOf(|state, _| Ok(catalog::limits(state))),
    ),
    on(
        "GET",
        "/v2/sizes",
        200,
        "size",
        ListOf(|state, _| Ok(catalog::sizes(state))),
    ),
    on("GET", "/v2/account/keys", 200, "ssh_key", List),
    on(
        "POST",
        "/v2/account/keys",
        201,
        "ssh_key",
        Create(droplets::create_ssh_key),
    ),
    on(
        "DELETE",
        "/v2/account/keys/{ssh_key_identifier}",
        204,
        "ssh_key",
        Delete,
    ),
    on(
        "POST",
        "/v2/domains",
        201,
        "domain",
        Create(domains::create),
    ),
    on(
        "GET",
        "/v2/domains/{domain_name}/records",
        200,
        "domain_record",
        ListOf(domains::records),
    ),
    on(
        "POST",
        "/v2/domains/{domain_name}/records",
        201,
        "domain_record",
        Object(domains::create_record),
    ),
    on(
        "PATCH",
        "/v2/domains/{domain_name}/records/{domain_record_id}",
        200,
        "domain_record",
        Object(domains::update_record),
    ),
    on(
        "DELETE",
        "/v2/domains/{domain_name}/records/{domain_record_id}",
        204,
        "domain_record",
        Delete,
    ),
    on("GET", "/v2/droplets", 200, "droplet", List),
    on(
        "POST",
        "/v2/droplets",
        202,
        "droplet",
        Create(droplets::create),
    ),
    on("GET", "/v2/droplets/{droplet_id}", 200, "droplet", Get),
    on(
        "DELETE",
        "/v2/droplets/{droplet_id}",
        204,
        "droplet",
        Object(droplets::delete),
    ),
    on(
        "POST",
        "/v2/droplets/{droplet_id}/actions",
        201,
        "action",
        Object(droplets::act),
    ),
    on("GET", "/v2/firewalls", 200, "firewall", List),
    on(
        "POST",
        "/v2/firewalls",
        202,
        "firewall",
        Create(firewalls::create),
    ),
    on(
        "PUT",
        "/v2/firewalls/{firewall_id}",
        200,
        "firewall",
        Object(firewalls::update),
    ),
    on(
        "DELETE",
        "/v2/firewalls/{firewall_id}",
        204,
        "firewall",
        Delete,
    ),
    on(
        "DELETE",
        "/v2/firewalls/{firewall_id}/droplets",
        204,
        "firewall",
        Object(firewalls::deselect),
    ),
    on(
        "DELETE",
        "/v2/firewalls/{firewall_id}/tags",
        204,
        "firewall",
        Object(firewalls::deselect),
    ),
    on("GET", "/v2/images", 200, "image", List),
    on("POST", "/v2/images", 202, "image", Create(images::create)),
    on("GET", "/v2/images/{image_id}", 200, "image", Get),
    on(
        "DELETE",
        "/v2/images/{image_id}",
        204,
        "image",
        Object(images::delete),
    ),
    on("GET", "/v2/load_balancers", 200, "load_balancer", List),
    on(
        "POST",
        "/v2/load_balancers",
        202,
        "load_balancer",
        Create(load_balancers::create),
    ),
    on(
        "PUT",
        "/v2/load_balancers/{lb_id}",
        200,
        "load_balancer",
        Object(load_balancers::update),
    ),
    on(
        "DELETE",
        "/v2/load_balancers/{lb_id}",
        204,
        "load_balancer",
        Delete,
    ),
    on(
        "GET",
        "/v2/spaces/keys",
        200,
        "key",
        ListOf(|state, _| Ok(keys::list(state))),
    ),
    on("POST", "/v2/spaces/keys", 201, "key", Create(keys::create)),
    on("DELETE", "/v2/spaces/keys/{access_key}", 204, "key", Delete),
    on("GET", "/v2/tags", 200, "tag", List),
    on(
        "POST",
        "/v2/tags",
        201,
        "tag",
        Create(|state, body| tags::ensure(state, &body["name"])),
    ),
    on(
        "DELETE",
        "/v2/tags/{tag_id}",
        204,
        "tag",
        Object(tags::delete),
    ),
    on(
        "POST",
        "/v2/tags/{tag_id}/resources",
        204,
        "tag",
        Object(|state, name, body| tags::assign(state, name, body, true)),
    ),
    on(
        "DELETE",
        "/v2/tags/{tag_id}/resources",
        204,
        "tag",
        Object(|state, name, body| tags::assign(state, name, body, false)),
    ),
    on("GET", "/v2/volumes", 200, "volume", List),
    on(
        "POST",
        "/v2/volumes",
        201,
        "volume",
        Create(volumes::create),
    ),
    on(
        "POST",
        "/v2/volumes/{volume_id}/actions",
        202,
        "action",
        Object(volumes::attach),
    ),
    on(
        "DELETE",
        "/v2/volumes/{volume_id}",
        204,
        "volume",
        Object(volumes::delete),
    ),
    on("GET", "/v2/vpcs", 200, "vpc", List),
    on("POST", "/v2/vpcs", 201, "vpc", Create(vpcs::create)),
    on(
        "PATCH",
        "/v2/vpcs/{vpc_id}",
        200,
        "vpc",
        Object(vpcs::update),
    ),
    on(
        "DELETE",
        "/v2/vpcs/{vpc_id}",
        204,
        "vpc",
        Object(vpcs::delete),
    ),
];

/// Returns all operations that the sandbox has, such as `GET /v2/vpcs`.
pub fn operations() -> impl Iterator<Item = String> {
    ROUTES
        .iter()
        .map(|route| format!("{} {}", route.method, route.path))
}

/// Returns the operation, and the parameters in the path.
pub(crate) fn route<'a>(method: &str, path: &'a str) -> Option<(&'static Route, Vec<&'a str>)> {
    ROUTES
        .iter()
        .filter(|route| {
            route.method == method && route.path.split('/').count() == path.split('/').count()
        })
        .find_map(|route| {
            let different = route
                .path
                .split('/')
                .zip(path.split('/'))
                .filter(|(expected, actual)| expected != actual);
            Some((
                route,
                different
                    .map(|(expected, actual)| expected.starts_with('{').then_some(actual))
                    .collect::<Option<_>>()?,
            ))
        })
}

impl Route {
    pub(crate) fn execute(&self, state: &mut State, request: &Request<'_>) -> Outcome {
        let id = request.ids.last().copied().unwrap_or_default();
        let object = match self.handler {
            List => {
                // An exact match that ignores case (`droplet_name` in the API's description).
                let has_name = |object: &Json| {
                    let name = object["name"].as_str().unwrap_or_default();
                    request
                        .query
                        .get("name")
                        .is_none_or(|wanted| wanted.eq_ignore_ascii_case(name))
                };
                let listed = state
                    .objects
                    .iter()
                    .filter(|(key, _)| key.0 == self.kind && !state.unlisted.contains(key))
                    .filter(|(_, object)| has_name(object));
                return Ok(self.page(
                    state,
                    request,
                    &listed.map(|(_, object)| object.clone()).collect::<Vec<_>>(),
                ));
            }
            ListOf(list) => return Ok(self.page(state, request, &list(state, id)?)),
            Get => state.get_mut(self.kind, id)?.clone(),
            Delete => state.remove(self.kind, id)?,
            Create(create) => create(state, request.body)?,
            Object(change) => change(state, id, request.body)?,
        };
        Ok(match (self.status, self.kind) {
            (204, _) => Json::Null,
            (202, "droplet") => json!({ "droplet": object, "links": { "actions": [] } }),
            (_, kind) => json!({ kind: object }),
        })
    }

    fn page(&self, state: &State, request: &Request<'_>, all: &[Json]) -> Json {
        let number = |name: &str, default: usize| {
            request
                .query
                .get(name)
                .and_then(|text| text.parse().ok())
                .unwrap_or(default)
                .max(1)
        };
        let page = number("page", 1);
        let size = number("per_page", 20).min(state.config.page_size);
        let mut links = json!({});
        if page * size < all.len() {
            links["pages"] = json!({ "next": format!("https://api.digitalocean.com{}?page={}", self.path, page + 1) });
        }
        json!({ format!("{}s", self.kind): all.chunks(size).nth(page - 1).unwrap_or_default(), "links": links, "meta": { "total": all.len() } })
    }
}
