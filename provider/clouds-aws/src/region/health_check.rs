//! The health checks of a region's DNS records.
//!
//! Each checks the name of the load balancer. With the record's own name, Route 53 would check the
//! secondary once the primary has failed over (Route 53 API reference,
//! `HealthCheckConfig$FullyQualifiedDomainName`). Route 53 sends that name as SNI and Host header,
//! so the workload must serve the path for any host. A load balancer on another cloud is checked by
//! its IP address, without SNI.

use aws_sdk_route53::operation::change_tags_for_resource::builders::ChangeTagsForResourceFluentBuilder;
use aws_sdk_route53::types::{HealthCheck, HealthCheckConfig, HealthCheckType, TagResourceType};
use clouds::{Error, HealthCheckSpec, Result, Scope};

use crate::call::Api;
use crate::client::Aws;
use crate::inventory::pages;
use crate::naming::{self, normalize_domain};
use crate::tags::{self, Tags};

/// Port of HTTPS.
const HTTPS: i32 = 443;
/// Maximum number of tags on a health check, and in one `ChangeTagsForResource`.
const MAX_TAGS: usize = 10;
/// Maximum number of caller references to try. Route 53 never accepts the reference of a deleted
/// health check again.
const MAX_REFERENCES: u32 = 20;

/// Returns the start of the caller references of a region's health checks.
fn reference_prefix(owner: &str) -> String {
    format!("inferadb-{owner}-")
}

/// Lists the health checks of a region.
pub(crate) async fn list(aws: &Aws, owner: &str) -> Result<Vec<HealthCheck>> {
    let client = &aws.clients().route53;
    let checks = pages(
        aws,
        Api::Route53,
        "route53:ListHealthChecks",
        "the health checks",
        |marker| {
            client
                .list_health_checks()
                .max_items(100)
                .set_marker(marker)
                .send()
        },
        |page| (page.health_checks, page.next_marker),
    )
    .await?;
    let prefix = reference_prefix(owner);
    Ok(checks
        .into_iter()
        .filter(|check| check.caller_reference().starts_with(&prefix))
        .collect())
}

/// Returns the settings of a health check that users configure.
pub(super) fn settings(check: &HealthCheck) -> HealthCheckSpec {
    let config = check.health_check_config();
    let small = |number: Option<i32>| number.and_then(|n| n.try_into().ok()).unwrap_or_default();
    HealthCheckSpec {
        path: config
            .and_then(HealthCheckConfig::resource_path)
            .unwrap_or_default()
            .to_owned(),
        failure_threshold: small(config.and_then(HealthCheckConfig::failure_threshold)),
        request_interval: small(config.and_then(HealthCheckConfig::request_interval)),
    }
}

/// Updates the existing health check, or creates one. Returns its ID.
pub(crate) async fn ensure(
    aws: &Aws,
    (scope, user_tags): (&Scope, &Tags),
    owner: &str,
    existing: Option<&HealthCheck>,
    spec: &HealthCheckSpec,
    address: &str,
) -> Result<String> {
    let client = &aws.clients().route53;
    let object = format!(
        "the health check of `{}` in region `{}`",
        spec.path, scope.region
    );
    let id = if let Some(check) = existing {
        let id = check.id().to_owned();
        if !has_settings(check, spec, address) {
            aws.call(Api::Route53, "route53:UpdateHealthCheck", object.as_str())
                .send(|| {
                    client
                        .update_health_check()
                        .health_check_id(&id)
                        .disabled(false)
                        .inverted(false)
                        .set_fully_qualified_domain_name(host_name(address))
                        .set_ip_address(ip_address(address))
                        .port(HTTPS)
                        .resource_path(&spec.path)
                        .failure_threshold(spec.failure_threshold.into())
                        .enable_sni(host_name(address).is_some())
                        .send()
                })
                .await?;
        }
        id
    } else {
        create(aws, owner, spec, address, &object).await?
    };
    // Route 53 does not accept tags on creation.
    let desired = desired_tags(scope, user_tags);
    let actual = read_tags(aws, &id, &object).await?;
    let set: Tags = desired
        .iter()
        .filter(|(key, value)| actual.get(*key) != Some(value))
        .map(|(k, v)| (k.clone(), v.clone()))
        .collect();
    let removed: Vec<String> = actual
        .keys()
        .filter(|key| !desired.contains_key(*key))
        .cloned()
        .collect();
    // Remove tags first, because of the limit.
    if !removed.is_empty() {
        change_tags(aws, &id, &object, |request| {
            request.set_remove_tag_keys(Some(removed.clone()))
        })
        .await?;
    }
    if !set.is_empty() {
        change_tags(aws, &id, &object, |request| {
            request.set_add_tags(Some(tags::route53(&set)))
        })
        .await?;
    }
    Ok(id)
}

/// Returns the provider's tags, and as many of the user's as fit.
fn desired_tags(scope: &Scope, user_tags: &Tags) -> Tags {
    let mut all = tags::common(scope, &naming::region_name(scope), &Tags::new());
    all.insert(tags::NAME.to_owned(), scope.region.clone());
    for (key, value) in user_tags {
        if all.len() < MAX_TAGS {
            all.entry(key.clone()).or_insert_with(|| value.clone());
        }
    }
    all
}

async fn read_tags(aws: &Aws, id: &str, object: &str) -> Result<Tags> {
    let client = &aws.clients().route53;
    let answer = aws
        .call(Api::Route53, "route53:ListTagsForResource", object)
        .retry_not_found()
        .send(|| {
            client
                .list_tags_for_resource()
                .resource_type(TagResourceType::Healthcheck)
                .resource_id(id)
                .send()
        })
        .await?;
    let tags = answer
        .resource_tag_set()
        .map_or_default(aws_sdk_route53::types::ResourceTagSet::tags);
    Ok(tags
        .iter()
        .map(|tag| {
            (
                tag.key().unwrap_or_default().to_owned(),
                tag.value().unwrap_or_default().to_owned(),
            )
        })
        .collect())
}

async fn change_tags(
    aws: &Aws,
    id: &str,
    object: &str,
    change: impl Fn(ChangeTagsForResourceFluentBuilder) -> ChangeTagsForResourceFluentBuilder
    + Send
    + Sync,
) -> Result<()> {
    let client = &aws.clients().route53;
    aws.call(Api::Route53, "route53:ChangeTagsForResource", object)
        .retry_not_found()
        .send(|| {
            let request = client
                .change_tags_for_resource()
                .resource_type(TagResourceType::Healthcheck)
                .resource_id(id);
            change(request).send()
        })
        .await?;
    Ok(())
}

fn ip_address(address: &str) -> Option<String> {
    address
        .parse::<std::net::Ipv4Addr>()
        .is_ok()
        .then(|| address.to_owned())
}

fn host_name(address: &str) -> Option<String> {
    ip_address(address).is_none().then(|| address.to_owned())
}

fn has_settings(check: &HealthCheck, wanted: &HealthCheckSpec, address: &str) -> bool {
    let config = check.health_check_config();
    config.is_some_and(|config| checks(config, address)) && settings(check) == *wanted
}

/// Returns whether a health check reports the health of this address.
pub(super) fn checks(config: &HealthCheckConfig, address: &str) -> bool {
    config.fully_qualified_domain_name().map(normalize_domain)
        == host_name(address).as_deref().map(normalize_domain)
        && config.ip_address() == ip_address(address).as_deref()
        && config.disabled() != Some(true)
        && config.inverted() != Some(true)
        && config.port() == Some(HTTPS)
        && config.enable_sni().unwrap_or_default() == host_name(address).is_some()
}

async fn create(
    aws: &Aws,
    owner: &str,
    wanted: &HealthCheckSpec,
    address: &str,
    object: &str,
) -> Result<String> {
    let client = &aws.clients().route53;
    let config = HealthCheckConfig::builder()
        .r#type(HealthCheckType::Https)
        .set_fully_qualified_domain_name(host_name(address))
        .set_ip_address(ip_address(address))
        .port(HTTPS)
        .resource_path(&wanted.path)
        .failure_threshold(wanted.failure_threshold.into())
        .request_interval(wanted.request_interval.into())
        .enable_sni(host_name(address).is_some())
        .build()
        .map_err(|error| Error::Api {
            operation: "route53:CreateHealthCheck",
            object: object.to_owned(),
            code: String::new(),
            message: error.to_string(),
        })?;
    let settings = [
        wanted.path.as_str(),
        &wanted.failure_threshold.to_string(),
        &wanted.request_interval.to_string(),
        address,
    ];
    let hash = naming::digest(&settings, 12);
    let mut last_failure = None;
    for attempt in 0..MAX_REFERENCES {
        let reference = format!("{}{hash}-{attempt}", reference_prefix(owner));
        let created = aws
            .call(Api::Route53, "route53:CreateHealthCheck", object)
            .send(|| {
                client
                    .create_health_check()
                    .caller_reference(&reference)
                    .health_check_config(config.clone())
                    .send()
            })
            .await;
        match created {
            // The reference can belong to a health check that was updated for other records.
            Ok(answer) => {
                let check = answer.health_check();
                if let Some(check) = check.filter(|it| has_settings(it, wanted, address)) {
                    return Ok(check.id().to_owned());
                }
            }
            // The reference belongs to a deleted health check.
            Err(failure) if failure.is(&["HealthCheckAlreadyExists"]) => {
                last_failure = Some(failure);
            }
            Err(failure) => return Err(failure.into()),
        }
    }
    Err(last_failure.map_or_else(
        || Error::Api {
            operation: "route53:CreateHealthCheck",
            object: object.to_owned(),
            code: String::new(),
            message: "all caller references are in use".to_owned(),
        },
        Into::into,
    ))
}

pub(super) async fn delete(aws: &Aws, id: &str) -> Result<()> {
    let client = &aws.clients().route53;
    let deleted = aws
        .call(
            Api::Route53,
            "route53:DeleteHealthCheck",
            format!("health check `{id}`"),
        )
        .send(|| client.delete_health_check().health_check_id(id).send())
        .await;
    match deleted {
        Err(failure) if !failure.is_not_found() => Err(failure.into()),
        _ => Ok(()),
    }
}
