//! Client tokens of actions that create network objects, which moto ignores.
//!
//! EC2 answers a known token with the first response, whatever happened to the object (EC2
//! developer guide, "Ensuring idempotency in Amazon EC2 API requests").

use crate::cloud::Cloud;
use crate::state::{Answered, Token};
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

/// Actions with client tokens, except for `RunInstances`.
pub(crate) const ACTIONS: &[&str] = &["CreateNatGateway", "CreateRouteTable", "CreateVpcEndpoint"];

fn token(request: &Request, account: &str) -> Option<Token> {
    let text = request
        .parameters
        .get("ClientToken")
        .filter(|token| !token.is_empty())?
        .to_owned();
    Some(Token {
        account: account.to_owned(),
        region: request.region.clone(),
        zone: String::new(),
        text,
    })
}

/// Returns the response to an earlier request with the same client token.
pub(crate) fn replay(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Option<Response>, AwsError> {
    let state = cloud.state();
    let Some(answered) = token(request, account).and_then(|token| state.answered.get(&token))
    else {
        return Ok(None);
    };
    if answered.fingerprint == request.fingerprint(&[]) {
        return Ok(Some(answered.response.clone()));
    }
    Err(AwsError::new(
        "IdempotentParameterMismatch",
        "Arguments on this idempotent request are inconsistent with arguments used in previous \
         request(s).",
    ))
}

/// Remembers the response to a request with a client token.
pub(crate) fn remember(cloud: &Cloud, request: &Request, account: &str, response: &Response) {
    if let Some(token) = token(request, account) {
        let answered = Answered {
            fingerprint: request.fingerprint(&[]),
            response: response.clone(),
        };
        cloud.state().answered.insert(token, answered);
    }
}
