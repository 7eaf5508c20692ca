//! Route 53: caller references, validation of record changes, and changes that take time.

mod health_checks;
pub(crate) mod resolver;

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Instant;

use http::{HeaderValue, Method, StatusCode, header};
use sandbox_core::ledger::Ticket;
use sandbox_core::xml::Element;

use self::health_checks::create_health_check;
use super::elbv2::load_balancers::canonical_zone;
use crate::cloud::{Cloud, caller};
use crate::error::Error;
use crate::moto::Caller;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

/// Actions whose responses were compared with those of AWS.
pub(crate) const REVIEWED: &[&str] = &[
    "ChangeResourceRecordSets",
    "ChangeTagsForResource",
    "CreateHealthCheck",
    "DeleteHealthCheck",
    "GetChange",
    "GetHealthCheck",
    "GetHostedZone",
    "ListHealthChecks",
    "ListHostedZones",
    "ListHostedZonesByName",
    "ListResourceRecordSets",
    "ListTagsForResource",
    "ListTagsForResources",
    "UpdateHealthCheck",
];

/// Maximum number of tags on a health check or hosted zone, and in a call.
const MAX_TAGS: usize = 10;

/// Maximum number of records in a hosted zone.
const MAX_RECORDS: usize = 10_000;

const NAMESPACE: &str = "https://route53.amazonaws.com/doc/2013-04-01/";

/// Creates a public hosted zone in the sandbox's own account.
pub(crate) async fn create_hosted_zone(cloud: &Cloud, name: &str) -> Result<(), Error> {
    let Some(own) = cloud.config.credentials.first() else {
        return Ok(());
    };
    let body = Element::new("CreateHostedZoneRequest")
        .leaf("Name", name)
        .leaf("CallerReference", name);
    let caller = Caller {
        account: &own.account,
        region: "us-east-1",
    };
    let created = cloud
        .moto
        .rest(
            "route53",
            caller,
            Method::POST,
            "/2013-04-01/hostedzone",
            with_namespace(body).document(),
        )
        .await;
    created.map(|_| ()).map_err(|error| Error::Rejected {
        call: "route53:CreateHostedZone".to_owned(),
        code: error.code,
        message: error.message,
    })
}

fn with_namespace(mut element: Element) -> Element {
    element
        .attributes
        .push(("xmlns".to_owned(), NAMESPACE.to_owned()));
    element
}

pub(crate) async fn execute(
    cloud: &Arc<Cloud>,
    request: &Request,
    account: &str,
    ticket: &Ticket,
) -> Result<Response, AwsError> {
    match request.action.as_str() {
        "CreateHealthCheck" => create_health_check(cloud, request, account, ticket).await,
        "ChangeTagsForResource" => {
            check_tags(cloud, request, account).await?;
            cloud.moto.forward(request, account).await
        }
        "ChangeResourceRecordSets" => change(cloud, request, account).await,
        "GetChange" => {
            let response = cloud.moto.forward(request, account).await?;
            Ok(with_status(cloud, response))
        }
        _ => cloud.moto.forward(request, account).await,
    }
}

/// Validates the number of tags.
async fn check_tags(cloud: &Cloud, request: &Request, account: &str) -> Result<(), AwsError> {
    let body = request.tree();
    let texts = |element: &Element, name: &str| -> BTreeSet<String> {
        element
            .all(name)
            .iter()
            .map(|response| response.text().to_owned())
            .collect()
    };
    let added = body
        .child("AddTags")
        .map_or_default(|added| texts(added, "Key"));
    let removed = body
        .child("RemoveTagKeys")
        .map_or_default(|removed| texts(removed, "Key"));
    if added.len() > MAX_TAGS || removed.len() > MAX_TAGS {
        return Err(invalid_input(format!(
            "Invalid parameter : at most {MAX_TAGS} tags may be given at once"
        )));
    }
    let target = request.target.split('?').next().unwrap_or_default();
    let response = cloud
        .moto
        .rest(
            "route53",
            caller(request, account),
            Method::GET,
            target,
            String::new(),
        )
        .await?;
    let tags = texts(&response, "Key")
        .into_iter()
        .filter(|key| !removed.contains(key))
        .chain(added);
    if tags.collect::<BTreeSet<_>>().len() > MAX_TAGS {
        return Err(invalid_input(format!(
            "Invalid parameter : a resource has at most {MAX_TAGS} tags"
        )));
    }
    Ok(())
}

fn created(mut response: Response, location: &str) -> Response {
    response.status = StatusCode::CREATED;
    if let Ok(location) = HeaderValue::from_str(location) {
        response.headers.insert(header::LOCATION, location);
    }
    response
}

fn invalid_input(message: impl Into<String>) -> AwsError {
    AwsError::new("InvalidInput", message)
}

/// Identity of a record set: name, type and set identifier.
type Key = (String, String, String);

fn key(record: &Element) -> Key {
    (
        absolute(record.text_of("Name")),
        record.text_of("Type").to_owned(),
        record.text_of("SetIdentifier").to_owned(),
    )
}

/// Returns a name with a trailing dot, and with `*` instead of its escape code.
fn absolute(name: &str) -> String {
    let name = name.trim_end_matches('.').replace("\\052", "*");
    format!("{}.", name.to_ascii_lowercase())
}

/// Returns the content of a record set in a comparable form.
fn content(record: &Element) -> BTreeSet<String> {
    let mut parts = BTreeSet::new();
    for name in ["TTL", "Failover", "HealthCheckId", "Weight", "Region"] {
        parts.insert(format!("{name}={}", record.text_of(name)));
    }
    for value in record.all("Value") {
        parts.insert(format!("value={}", value.text()));
    }
    if let Some(alias) = record.child("AliasTarget") {
        parts.insert(format!("zone={}", alias.text_of("HostedZoneId")));
        parts.insert(format!("alias={}", absolute(alias.text_of("DNSName"))));
        parts.insert(format!(
            "evaluate={}",
            alias.text_of("EvaluateTargetHealth")
        ));
    }
    parts
}

fn display((name, kind, set): &Key) -> String {
    if set.is_empty() {
        format!("[name='{name}', type='{kind}']")
    } else {
        format!("[name='{name}', type='{kind}', set-identifier='{set}']")
    }
}

fn bad_batch(messages: &[String]) -> AwsError {
    AwsError::new("InvalidChangeBatch", format!("[{}]", messages.join(", ")))
}

async fn records(
    cloud: &Cloud,
    request: &Request,
    account: &str,
    target: &str,
) -> Result<Vec<Element>, AwsError> {
    let target = format!("{target}?maxitems={MAX_RECORDS}");
    let tree = cloud
        .moto
        .rest(
            "route53",
            caller(request, account),
            Method::GET,
            &target,
            String::new(),
        )
        .await?;
    Ok(tree
        .child("ResourceRecordSets")
        .map_or_default(|set| set.elements().cloned().collect()))
}

async fn change(cloud: &Cloud, request: &Request, account: &str) -> Result<Response, AwsError> {
    let target = request
        .target
        .split('?')
        .next()
        .unwrap_or_default()
        .trim_end_matches('/')
        .to_owned();
    let before = records(cloud, request, account, &target).await?;
    let body = request.tree();
    let changes: Vec<(String, Element)> = body
        .all("Change")
        .iter()
        .filter_map(|change| {
            Some((
                change.text_of("Action").to_owned(),
                change.child("ResourceRecordSet")?.clone(),
            ))
        })
        .collect();
    let mut expected = before;
    let mut errors = Vec::new();
    for (action, record) in &changes {
        check_record(cloud, request, account, action, record).await?;
        apply(&mut expected, action, record, &mut errors);
    }
    if !errors.is_empty() {
        return Err(bad_batch(&errors));
    }
    let response = cloud.moto.forward(request, account).await?;
    if !response.is_ok() {
        return Ok(response);
    }
    let id = response
        .tree()
        .at(&["ChangeInfo", "Id"])
        .map_or_default(|id| id.text().to_owned());
    cloud
        .state()
        .changes_in_sync_from
        .insert(id_of(&id), Instant::now() + cloud.config.timing.dns_change);
    Ok(with_status(cloud, response))
}

/// Applies a change to a list of record sets, and collects the errors that Route 53 would return.
fn apply(records: &mut Vec<Element>, action: &str, record: &Element, errors: &mut Vec<String>) {
    let own = key(record);
    let existing = records.iter().position(|other| key(other) == own);
    match (action, existing) {
        ("CREATE", Some(_)) => {
            errors.push(format!(
                "Tried to create resource record set {} but it already exists",
                display(&own)
            ));
        }
        ("DELETE", None) => errors.push(format!(
            "Tried to delete resource record set {} but it was not found",
            display(&own)
        )),
        ("DELETE", Some(index)) if content(&records[index]) != content(record) => {
            errors.push(format!(
                "Tried to delete resource record set {} but the values provided do not match the \
                 current values",
                display(&own)
            ));
        }
        ("DELETE", Some(index)) => {
            records.remove(index);
        }
        ("UPSERT", Some(index)) => records[index] = record.clone(),
        _ => {
            errors.extend(cname_conflict(records, &own));
            let same_name = records.iter().filter(|other| {
                let other = key(other);
                other.0 == own.0 && other.1 == own.1
            });
            for other in same_name {
                if key(other).2.is_empty() != own.2.is_empty() {
                    errors.push(format!(
                        "RRSet with DNS name {}, type {} cannot be created as a non-simple \
                         record set exists with the same name and type, or a simple one does",
                        own.0, own.1
                    ));
                } else if !record.text_of("Failover").is_empty()
                    && other.text_of("Failover") == record.text_of("Failover")
                {
                    errors.push(format!(
                        "Failover record set {} cannot be created: a {} record set of that name \
                         and type exists",
                        display(&own),
                        record.text_of("Failover")
                    ));
                }
            }
            records.push(record.clone());
        }
    }
}

/// A CNAME record shares its name with no other type. So the apex, which has the SOA record, cannot
/// have one (Developer Guide, "CNAME record type").
fn cname_conflict(records: &[Element], (name, kind, _): &Key) -> Option<String> {
    let others = records.iter().map(key);
    let others: Vec<Key> = others
        .filter(|other| other.0 == *name && other.1 != *kind)
        .collect();
    let has = |kind: &str| others.iter().any(|other| other.1 == kind);
    let reason = if kind == "CNAME" && has("SOA") {
        "at apex"
    } else if kind == "CNAME" && !others.is_empty() {
        "as it conflicts with other records with the same DNS name"
    } else if has("CNAME") {
        "because a conflicting RRSet of type CNAME with the same DNS name already exists"
    } else {
        return None;
    };
    Some(format!(
        "RRSet of type {kind} with DNS name {name} is not permitted {reason}"
    ))
}

/// Validates a record set on its own.
async fn check_record(
    cloud: &Cloud,
    request: &Request,
    account: &str,
    action: &str,
    record: &Element,
) -> Result<(), AwsError> {
    if !record.text_of("Failover").is_empty() && record.text_of("SetIdentifier").is_empty() {
        return Err(invalid_input(
            "Invalid request: Missing field 'SetIdentifier' in Change",
        ));
    }
    let check = record.text_of("HealthCheckId");
    if !check.is_empty() {
        let target = format!("/2013-04-01/healthcheck/{check}");
        let response = cloud
            .moto
            .rest(
                "route53",
                caller(request, account),
                Method::GET,
                &target,
                String::new(),
            )
            .await;
        response.map_err(|_| {
            bad_batch(&[format!("The specified health check {check} does not exist")])
        })?;
    }
    // Records can outlive their load balancer, so they can be deleted.
    if let Some(alias) = record.child("AliasTarget").filter(|_| action != "DELETE") {
        check_alias(cloud, alias, record.text_of("Type"))?;
    }
    Ok(())
}

/// Validates an alias of a load balancer. Its DNS name is an address here. Route 53 does not know
/// the name until the load balancer is active, and some time longer (boto/boto#2519).
fn check_alias(cloud: &Cloud, alias: &Element, kind: &str) -> Result<(), AwsError> {
    let name = absolute(alias.text_of("DNSName"));
    let zone = alias.text_of("HostedZoneId");
    let Ok(address) = name.trim_end_matches('.').parse::<Ipv4Addr>() else {
        return Ok(());
    };
    let refused = |problem: &str| {
        Err(bad_batch(&[format!(
            "Tried to create an alias that targets {name}, type {kind} in zone {zone}, but \
             {problem}"
        )]))
    };
    let state = cloud.state();
    match state
        .load_balancers
        .values()
        .find(|load_balancer| load_balancer.address == address)
    {
        Some(load_balancer) if zone != canonical_zone(&load_balancer.region) => {
            refused("the alias target name does not lie within the target zone")
        }
        Some(load_balancer)
            if load_balancer.active_from + cloud.config.timing.visible_after <= Instant::now() =>
        {
            Ok(())
        }
        _ => refused("that target was not found"),
    }
}

fn id_of(id: &str) -> String {
    id.rsplit('/').next().unwrap_or_default().to_owned()
}

/// Sets the status of a change: `PENDING` for a while, then `INSYNC`.
fn with_status(cloud: &Cloud, response: Response) -> Response {
    let mut tree = response.tree();
    if let Some(info) = tree.child_mut("ChangeInfo") {
        let id = id_of(info.text_of("Id"));
        let pending = cloud
            .state()
            .changes_in_sync_from
            .get(&id)
            .is_some_and(|from| *from > Instant::now());
        info.set("Status", if pending { "PENDING" } else { "INSYNC" });
    }
    response.replaced(&tree)
}
