//! The chain of authorizers. Talos drops the unknown fields of a webhook.

use std::collections::HashSet;

use crate::config::Documents;
use crate::validate::rules::Condition::{Is, IsNot, IsSet};
use crate::validate::rules::Rule::{self, Exactly, Forbidden, In, Required, Unique, Valid, When};
use crate::validate::rules::{Format, scalar};
use crate::validate::{Violation, list};

use super::DNS_SUBDOMAIN;

const WEBHOOK_TYPE: &str = "Webhook";

pub(super) const AUTHORIZER: &[Rule] = &[
    Required("name"),
    Valid("name", DNS_SUBDOMAIN),
    Required("type"),
    Exactly("type", &["Node", "RBAC", WEBHOOK_TYPE]),
    When(
        Is("type", &[WEBHOOK_TYPE]),
        &[Required("webhook"), In("webhook", WEBHOOK)],
    ),
    When(
        IsNot("type", &[WEBHOOK_TYPE]),
        &[Forbidden("webhook", "without `type: Webhook`")],
    ),
];

const WEBHOOK: &[Rule] = &[
    Required("timeout"),
    Valid("timeout", TIMEOUT),
    Valid("authorizedTTL", TIME_TO_LIVE),
    Valid("unauthorizedTTL", TIME_TO_LIVE),
    Required("subjectAccessReviewVersion"),
    Exactly("subjectAccessReviewVersion", &["v1", "v1beta1"]),
    Exactly("matchConditionSubjectAccessReviewVersion", &["v1"]),
    When(
        IsSet("matchConditions"),
        &[Required("matchConditionSubjectAccessReviewVersion")],
    ),
    In("matchConditions[]", &[Required("expression")]),
    Unique("matchConditions[].expression"),
    Required("failurePolicy"),
    Exactly("failurePolicy", &["NoOpinion", "Deny"]),
    Required("connectionInfo.type"),
    In(
        "connectionInfo",
        &[
            Exactly("type", &["KubeConfigFile", "InClusterConfig"]),
            When(
                Is("type", &["KubeConfigFile"]),
                &[Required("kubeConfigFile")],
            ),
            When(
                Is("type", &["InClusterConfig"]),
                &[Forbidden("kubeConfigFile", "with `type: InClusterConfig`")],
            ),
            Valid("kubeConfigFile", ABSOLUTE_PATH),
        ],
    ),
];

const TIMEOUT: Format = Format {
    expected: "a positive duration of at most `30s`",
    is_valid: |text| matches!(go_duration::nanoseconds(text), Some(1..=30_000_000_000)),
};

const TIME_TO_LIVE: Format = Format {
    expected: "a duration like `30s`",
    is_valid: |text| matches!(go_duration::nanoseconds(text), Some(0..)),
};

const ABSOLUTE_PATH: Format = Format {
    expected: "an absolute path",
    is_valid: |path| path.starts_with('/'),
};

/// Checks that there is an authorizer, and that no name and no type but `Webhook` is repeated.
pub(super) fn check_chain(documents: &Documents) -> Vec<Violation> {
    const KIND: &str = "KubeAuthorizerConfig";
    let in_main_document = list(documents.cluster(&["apiServer", "authorizationConfig"]));
    let mut chain: Vec<(&str, &str)> = documents
        .get_all(KIND)
        .chain(in_main_document)
        .map(|authorizer| (scalar(authorizer, "type"), scalar(authorizer, "name")))
        .collect();
    let has_documents = documents.get("KubeAPIServerConfig").is_some();
    let path = if has_documents {
        KIND
    } else {
        // Only with the main document, Talos adds the defaults that the chain lacks.
        for default in [("Node", "node"), ("RBAC", "rbac")] {
            if chain.iter().all(|(kind, _)| *kind != default.0) {
                chain.push(default);
            }
        }
        "cluster.apiServer.authorizationConfig"
    };
    let mut messages = Vec::new();
    if chain.is_empty() {
        messages.push("the API server needs at least one authorizer".to_owned());
    }
    let (mut types, mut names) = (HashSet::new(), HashSet::new());
    for (kind, name) in chain {
        if kind != WEBHOOK_TYPE && !types.insert(kind) {
            messages.push(format!("two authorizers have the type `{kind}`"));
        }
        if !names.insert(name) {
            messages.push(format!("two authorizers have the name `{name}`"));
        }
    }
    let violation = |message| Violation {
        path: path.to_owned(),
        message,
    };
    messages.into_iter().map(violation).collect()
}
