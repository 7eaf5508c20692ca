//! Compute Engine. This file has what all collections share, and the modules have the rules of
//! each.

mod addresses;
mod armor;
mod catalog;
mod disks;
mod groups;
pub(crate) mod instances;
mod links;
mod load_balancers;
pub(crate) mod managers;
mod networks;
mod operations;
mod quotas;
mod resources;
pub(crate) mod traffic;

use sandbox_core::json::{items, merge, text};
use serde_json::{Value as Json, json};

use self::links::{key_of, ready};
use self::resources::check_fingerprint;
use crate::filter;
use crate::state::{State, full_name, kind_of, scope_of};
use crate::wire::{
    self, Outcome, Refusal, Request, check_labels, check_project, fingerprint, require,
};

/// A request to Compute Engine.
pub(crate) struct Call<'a> {
    request: &'a Request,
    project: &'a str,
    /// `global`, `aggregated`, `regions/NAME` or `zones/NAME`. Empty for regions and zones
    /// themselves.
    scope: String,
    kind: &'a str,
    pub(crate) name: &'a str,
    verb: &'a str,
}

impl<'a> Call<'a> {
    pub(crate) fn parse(request: &'a Request) -> Option<Self> {
        let path = request.path.strip_prefix("/compute/v1/projects/")?;
        let (project, path) = path.split_once('/').unwrap_or((path, ""));
        let parts: Vec<&str> = path.split('/').collect();
        let (scope, rest) = parts.split_at(match parts[..] {
            ["global" | "aggregated", ..] => 1,
            [_, _, _, ..] => 2,
            _ => 0,
        });
        let (kind, name, verb) = match (request.method.as_str(), rest) {
            ("GET", &[""]) => ("projects", project, "get"),
            ("GET", &[kind]) => (
                kind,
                "",
                if scope == ["aggregated"] {
                    "aggregatedList"
                } else {
                    "list"
                },
            ),
            ("POST", &[kind]) => (kind, text(&request.body["name"]), "insert"),
            ("GET", &[kind, name]) => (kind, name, "get"),
            ("PATCH", &[kind, name]) => (kind, name, "patch"),
            ("PUT", &[kind, name]) => (kind, name, "update"),
            ("DELETE", &[kind, name]) => (kind, name, "delete"),
            (_, &[kind, name, verb]) => (kind, name, verb),
            _ => return None,
        };
        Some(Self {
            request,
            project,
            scope: scope.join("/"),
            kind,
            name,
            verb,
        })
    }

    /// Returns the name of the method in the discovery document.
    pub(crate) fn action(&self) -> String {
        let prefix = match (self.scope.split('/').next(), self.kind) {
            (Some("global"), "addresses" | "forwardingRules" | "operations") => "global",
            (Some("zones"), "operations") => "zone",
            (Some("regions"), kind)
                if !["addresses", "forwardingRules", "routers", "subnetworks"].contains(&kind) =>
            {
                "region"
            }
            _ => return format!("{}.{}", self.kind, self.verb),
        };
        let (first, rest) = self.kind.split_at_checked(1).unwrap_or_default();
        format!("{prefix}{}{rest}.{}", first.to_uppercase(), self.verb)
    }

    pub(crate) fn execute(&self, state: &mut State) -> Outcome {
        check_project(self.project)?;
        catalog::check_scope(&self.scope)?;
        // kubernetes/autoscaler#5853 has real errors of one zone.
        if let Some(zone) = &state.config.unavailable_zone
            && self.scope == format!("zones/{zone}")
        {
            let message = "Internal error. Please try again or contact Google Support.";
            return Err(Refusal::new(503, "backendError", message));
        }
        let key = &format!("{}/{}/{}", self.scope, self.kind, self.name);
        let request = self.request;
        let page =
            |name: &str, all: Vec<Json>| Ok(request.page(name, &all, state.config.page_size));
        match (self.kind, self.verb) {
            (_, "list" | "aggregatedList") => self.list(state),
            ("projects", "get") => {
                let mut project = quotas::report(state, "global");
                project["name"] = wire::PROJECT.into();
                Ok(project)
            }
            ("operations", "get" | "wait") => state.operation(key),
            (_, "get") => match catalog::list(self.kind, Some(&self.scope)) {
                Some(all) => all
                    .into_iter()
                    .find(|it| it["name"] == self.name)
                    .map(|it| view(state, it))
                    .ok_or_else(|| Refusal::not_found(&full_name(key))),
                None => Ok(view(state, state.get(key)?.clone())),
            },
            ("instanceGroups", "listInstances") => page("items", groups::instances(state, key)?),
            ("instanceGroupManagers", "listManagedInstances") => {
                page("managedInstances", managers::instances(state, key)?)
            }
            ("instanceGroupManagers", "listErrors") => page("items", managers::errors(state, key)?),
            ("backendServices", "getHealth") => traffic::health(state, key, &request.body),
            _ => operations::run(
                state,
                key,
                self.verb,
                request.parameter("requestId"),
                |state| self.change(state, key),
            ),
        }
    }

    fn list(&self, state: &State) -> Outcome {
        let scope = (self.verb == "list").then_some(self.scope.as_str());
        let stored = || {
            state
                .listed(self.kind, scope)
                .into_iter()
                .map(|object| view(state, object))
                .collect()
        };
        let all = filter::apply(
            self.request.parameter("filter"),
            catalog::list(self.kind, scope).unwrap_or_else(stored),
        )?;
        let mut page = self.request.page("items", &all, state.config.page_size);
        if scope.is_none() {
            let mut scopes =
                json!({ "zones/me-west1-a": { "warning": { "code": "NO_RESULTS_ON_PAGE" } } });
            for object in items(&page["items"]) {
                let list = &mut scopes[scope_of(key_of(&object["selfLink"]))][self.kind];
                *list = items(list).iter().chain([object]).cloned().collect();
            }
            page["items"] = scopes;
        }
        Ok(page)
    }

    fn change(&self, state: &mut State, key: &str) -> Outcome<()> {
        let mut body = self.request.body.clone();
        match self.verb {
            "insert" => return resources::insert(state, key, body, prepare),
            "delete" => return delete(state, key),
            _ => {}
        }
        let mut object = ready(state, key)?.clone();
        match (self.kind, self.verb) {
            (_, "setLabels") => {
                check_fingerprint(&object["labelFingerprint"], &body["labelFingerprint"])?;
                check_labels(&body["labels"])?;
                (object["labels"], object["labelFingerprint"]) =
                    (body["labels"].take(), fingerprint());
            }
            (_, "patch" | "update") => object = self.update(state, key, &object, body)?,
            ("instances", verb) => instances::act(state, key, &mut object, verb, &body)?,
            ("subnetworks", "setPrivateIpGoogleAccess") => merge(&mut object, &body),
            ("disks", "resize") => disks::resize(&mut object, &body)?,
            ("instanceGroups", verb) => groups::act(state, key, &mut object, verb, &body)?,
            ("instanceGroupManagers", verb) => {
                managers::act(state, &mut object, verb, self.request)?;
            }
            ("securityPolicies", verb) => armor::act(&mut object, verb, self.request)?,
            (_, verb) => load_balancers::act(state, key, &mut object, verb, body)?,
        }
        if let Some(old) = object.get_mut("fingerprint") {
            *old = fingerprint();
        }
        // Groups accept several changes of their members at once.
        if !self.verb.ends_with("Instances") {
            state.occupy(key);
        }
        state.replace(key, object).map(drop)
    }

    fn update(&self, state: &mut State, key: &str, old: &Json, mut body: Json) -> Outcome {
        let immutable: &[&str] = match self.kind {
            "networks" => &["description", "autoCreateSubnetworks"],
            "subnetworks" => &["description", "network", "ipCidrRange"],
            "firewalls" | "routers" => &["network", "direction"],
            "healthChecks" | "backendServices" => &["loadBalancingScheme"],
            "instanceGroupManagers" => &["instanceGroup"],
            // "This cannot be used to be update the rules in the policy" (discovery document).
            "securityPolicies" => &["rules", "type"],
            _ => return Err(Refusal::unsupported("updates of this collection")),
        };
        check_fingerprint(&old["fingerprint"], &body["fingerprint"])?;
        links::resolve(state, &mut body)?;
        for field in immutable.iter().chain(&["name"]) {
            require(
                body[field].is_null() || body[field] == old[field],
                &format!("The field 'resource.{field}' cannot change."),
            )?;
        }
        let mut new = if self.verb == "patch" {
            old.clone()
        } else {
            json!({})
        };
        wire::patch(&mut new, &body);
        for field in resources::OUTPUT_ONLY
            .iter()
            .chain(immutable)
            .chain(&["name", "labels"])
        {
            new[field] = old[field].clone();
        }
        wire::prune(&mut new);
        prepare(state, key, &mut new)?;
        Ok(new)
    }
}

/// Checks a new or updated object, and completes it.
fn prepare(state: &mut State, key: &str, object: &mut Json) -> Outcome<()> {
    match (key.split('/').next().unwrap_or_default(), kind_of(key)) {
        ("global", "networks") => networks::network(object),
        ("regions", "subnetworks") => networks::subnetwork(state, key, object),
        ("global", "firewalls") => networks::firewall(object),
        ("regions", "routers") => networks::router(state, key, object),
        ("global" | "regions", "addresses") => addresses::reserve(state, key, object),
        ("global", "images") => disks::image(state, key, object),
        ("zones", "disks") => disks::disk(state, key, object),
        ("regions", "disks") => disks::regional_disk(state, key, object),
        ("zones", "instances") => instances::create(state, key, object),
        ("zones", "instanceGroups") => groups::check_ports(object),
        ("global", "instanceTemplates") => managers::template(state, object),
        ("zones", "instanceGroupManagers") => managers::prepare(state, key, object),
        ("global", "securityPolicies") => armor::policy(object),
        ("global" | "regions", "healthChecks") => load_balancers::health_check(object),
        ("global" | "regions", "backendServices") => {
            load_balancers::backend_service(state, key, object)
        }
        ("global" | "regions", "targetTcpProxies") => load_balancers::proxy(state, key, object),
        ("global" | "regions", "forwardingRules") => {
            load_balancers::forwarding_rule(state, key, object)
        }
        _ => Err(Refusal::unsupported("this collection")),
    }
}

fn delete(state: &mut State, key: &str) -> Outcome<()> {
    ready(state, key)?;
    links::check_unused(state, key, "")?;
    match kind_of(key) {
        "instances" => instances::delete(state, key),
        "instanceGroupManagers" => managers::delete(state, key)?,
        _ => resources::delete(state, key),
    }
    Ok(())
}

/// Adds the fields that depend on other objects.
fn view(state: &State, mut object: Json) -> Json {
    let key = &key_of(&object["selfLink"]).to_owned();
    let users = || {
        links::users(state, key)
            .map(|user| links::link(user))
            .collect::<Vec<_>>()
    };
    let computed = match kind_of(key) {
        "networks" => {
            json!({ "subnetworks": users().iter().filter(|user| kind_of(user) == "subnetworks").collect::<Vec<_>>() })
        }
        "addresses" => {
            json!({ "users": users(), "status": if users().is_empty() { "RESERVED" } else { "IN_USE" } })
        }
        "regions" => quotas::report(state, key),
        "disks" => json!({ "users": users() }),
        "instances" => json!({ "disks": disks::attached(state, &object) }),
        "instanceGroups" => json!({ "size": state.members(key).count() }),
        "instanceGroupManagers" => managers::status(state, key),
        _ => Json::Null,
    };
    merge(&mut object, &computed);
    object
}
