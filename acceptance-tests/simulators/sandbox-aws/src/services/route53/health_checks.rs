//! The creation of health checks.

use std::time::Instant;

use http::{Method, StatusCode};
use sandbox_core::ledger::Ticket;
use sandbox_core::xml::Element;

use super::{created, invalid_input};
use crate::cloud::{Cloud, caller};
use crate::state::UsedReference;
use crate::wire::request::{Request, digest};
use crate::wire::response::{AwsError, Response};

/// A caller reference returns the health check that it created, unless the settings differ or it
/// was deleted.
pub(super) async fn create_health_check(
    cloud: &Cloud,
    request: &Request,
    account: &str,
    ticket: &Ticket,
) -> Result<Response, AwsError> {
    let body = request.tree();
    let reference = body.text_of("CallerReference").to_owned();
    let config = body.child("HealthCheckConfig").cloned().unwrap_or_default();
    check_config(&reference, &config)?;
    let fingerprint = digest(config.document().as_bytes());
    let key = (account.to_owned(), reference.clone());
    let used = cloud.state().health_checks.get(&key).cloned();
    if let Some(used) = used {
        let target = format!("/2013-04-01/healthcheck/{}", used.id);
        let existing = cloud
            .moto
            .rest(
                "route53",
                caller(request, account),
                Method::GET,
                &target,
                String::new(),
            )
            .await;
        return match existing {
            Ok(mut tree) if used.fingerprint == fingerprint => {
                "CreateHealthCheckResponse".clone_into(&mut tree.name);
                Ok(created(Response::xml(&tree), &target))
            }
            _ => Err(AwsError::new(
                "HealthCheckAlreadyExists",
                format!(
                    "A health check with the caller reference {reference} has already been \
                     created."
                ),
            )
            .with_status(StatusCode::CONFLICT)),
        };
    }
    let response = cloud.moto.forward(request, account).await?;
    if response.is_ok() {
        let id = response
            .tree()
            .at(&["HealthCheck", "Id"])
            .map_or_default(|id| id.text().to_owned());
        let mut state = cloud.state();
        state.health_checks.insert(
            key,
            UsedReference {
                fingerprint,
                id: id.clone(),
            },
        );
        state.record_created("CreateHealthCheck", &id, Instant::now());
        ticket.note("ResourceId", id);
    }
    Ok(response)
}

fn check_config(reference: &str, config: &Element) -> Result<(), AwsError> {
    if reference.is_empty() || reference.chars().count() > 64 {
        return Err(invalid_input(
            "Invalid parameter : CallerReference must have 1 to 64 characters",
        ));
    }
    let interval = config.text_of("RequestInterval");
    if !["", "10", "30"].contains(&interval) {
        return Err(invalid_input(format!(
            "Invalid parameter : RequestInterval must be 10 or 30, not {interval}"
        )));
    }
    let threshold = config.text_of("FailureThreshold");
    if !threshold.is_empty()
        && !threshold
            .parse::<u8>()
            .is_ok_and(|threshold| (1..=10).contains(&threshold))
    {
        return Err(invalid_input(format!(
            "Invalid parameter : FailureThreshold must be between 1 and 10, not {threshold}"
        )));
    }
    if config.text_of("IPAddress").is_empty()
        && config.text_of("FullyQualifiedDomainName").is_empty()
    {
        return Err(invalid_input(
            "Invalid parameter : one of IPAddress and FullyQualifiedDomainName must be given",
        ));
    }
    Ok(())
}
