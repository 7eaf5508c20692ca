//! The parameters, responses and errors that the actions of Elastic Load Balancing share.

use sandbox_core::xml::Element;

use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

pub(crate) fn validation(message: impl Into<String>) -> AwsError {
    AwsError::new("ValidationError", message)
}

pub(crate) fn no_load_balancer(name: &str) -> AwsError {
    AwsError::new(
        "LoadBalancerNotFound",
        format!("Load balancers '[{name}]' not found"),
    )
}

pub(crate) fn no_target_group(name: &str) -> AwsError {
    AwsError::new(
        "TargetGroupNotFound",
        format!("Target groups '[{name}]' not found"),
    )
}

/// Returns the error for an operation that the current settings do not permit.
pub(crate) fn not_permitted(message: impl Into<String>) -> AwsError {
    AwsError::new("OperationNotPermitted", message)
}

/// Returns a response with a result.
pub(crate) fn response(action: &str, result: Element) -> Response {
    let mut response = Element::new(&format!("{action}Response"));
    response.attributes.push((
        "xmlns".to_owned(),
        "http://elasticloadbalancing.amazonaws.com/doc/2015-12-01/".to_owned(),
    ));
    let metadata = Element::new("ResponseMetadata").leaf("RequestId", "sandbox");
    Response::xml(&response.node(result).node(metadata))
}

/// Returns a response with an empty result.
pub(crate) fn done(action: &str) -> Response {
    response(action, Element::new(&format!("{action}Result")))
}

/// Validates the name of a load balancer or target group.
pub(crate) fn check_name(what: &str, name: &str) -> Result<(), AwsError> {
    if name.chars().count() > 32 {
        return Err(validation(format!(
            "{what} name '{name}' cannot be longer than '32' characters"
        )));
    }
    if name.is_empty()
        || !name
            .chars()
            .all(|letter| letter.is_ascii_alphanumeric() || letter == '-')
    {
        return Err(validation(format!(
            "{what} name '{name}' can only contain characters that are alphanumeric characters \
             or hyphens(-)"
        )));
    }
    if name.starts_with('-') || name.ends_with('-') {
        return Err(validation(format!(
            "{what} name '{name}' cannot begin or end with '-'"
        )));
    }
    Ok(())
}

/// Parses the value of an attribute.
pub(crate) fn flag(key: &str, value: &str) -> Result<bool, AwsError> {
    match value {
        "true" => Ok(true),
        "false" => Ok(false),
        other => Err(validation(format!(
            "'{other}' is not a valid value for attribute '{key}'"
        ))),
    }
}

/// Returns the attributes in a request. Rejects unknown keys.
pub(crate) fn attributes(
    request: &Request,
    known: &[&str],
    what: &str,
) -> Result<Vec<(String, String)>, AwsError> {
    let mut pairs = Vec::new();
    for attribute in request.parameters.structures("Attributes") {
        let key = attribute.get("Key").unwrap_or_default();
        if !known.contains(&key) {
            return Err(validation(format!(
                "{what} attribute key '{key}' is not recognized"
            )));
        }
        pairs.push((
            key.to_owned(),
            attribute.get("Value").unwrap_or_default().to_owned(),
        ));
    }
    Ok(pairs)
}
