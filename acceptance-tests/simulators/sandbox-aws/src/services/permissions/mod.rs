//! IAM policies: rejects requests that a policy does not allow.
//!
//! `actions` lists the permissions of a request, `resources` adds the objects and tags that each is
//! checked for, and `policy` evaluates them. `launches` adds what depends on a launch template.

mod actions;
mod launches;
mod policy;
mod resources;

use http::StatusCode;
use sandbox_core::ledger::Ticket;
use serde_json::Value as Json;

use self::policy::Permission;
use crate::cloud::Cloud;
use crate::wire::request::Request;
use crate::wire::response::AwsError;

/// What a policy says about a request.
pub(crate) struct Decision {
    /// Each permission with each statement that allows it, as `SID ACTION`.
    allowed: Vec<String>,
    denied: Vec<String>,
}

impl Decision {
    pub(crate) fn is_allowed(&self) -> bool {
        self.denied.is_empty()
    }

    /// Records the decision in the ledger as `Allowed` and `Denied`, and rejects a request that is
    /// denied.
    pub(crate) fn enforce(
        self,
        request: &Request,
        account: &str,
        ticket: &Ticket,
    ) -> Result<(), AwsError> {
        let denial = self
            .denied
            .first()
            .map(|action| denial(&request.service_name, action, account));
        ticket.note("Allowed", self.allowed);
        ticket.note("Denied", self.denied);
        denial.map_or(Ok(()), |(code, message)| {
            Err(AwsError::new(code, message).with_status(StatusCode::FORBIDDEN))
        })
    }
}

pub(crate) async fn decide(
    cloud: &Cloud,
    policy: &Json,
    request: &Request,
    account: &str,
) -> Decision {
    let mut decision = Decision {
        allowed: Vec::new(),
        denied: Vec::new(),
    };
    let required = launches::complete(cloud, request, account, actions::required(request, account));
    for permission in resources::resolve(cloud, request, account, required).await {
        let permission = permission.with("aws:PrincipalAccount", account);
        let statements = policy::allowing_statements(policy, &permission);
        decision.allowed.extend(
            statements
                .iter()
                .map(|sid| format!("{sid} {}", permission.action)),
        );
        if statements.is_empty() {
            decision.denied.push(permission.action);
        }
    }
    decision
}

/// Returns whether a policy allows a service to create its service-linked role as the user.
pub(crate) fn may_create_linked_role(policy: &Json, service: &str) -> bool {
    !policy::allowing_statements(policy, &Permission::linked_role(service)).is_empty()
}

/// Returns whether a policy allows an action that a service calls as the user.
pub(crate) fn allows(policy: &Json, action: &str) -> bool {
    !policy::allowing_statements(policy, &Permission::new(action)).is_empty()
}

/// Returns the error code and message of a service if `action`, such as `ec2:RunInstances`, is not
/// allowed.
pub fn denial(service: &str, action: &str, account: &str) -> (&'static str, String) {
    let (code, start) = if service == "ec2" {
        (
            "UnauthorizedOperation",
            "You are not authorized to perform this operation. ",
        )
    } else {
        ("AccessDenied", "")
    };
    let user = format!("arn:aws:iam::{account}:user/sandbox");
    let message = format!(
        "{start}User: {user} is not authorized to perform: {action} because no identity-based \
         policy allows the {action} action"
    );
    (code, message)
}
