//! Settings that Talos writes into files for the API server without a check. With an invalid one,
//! the API server exits at once.
//!
//! The rules are those of `pkg/apis/{audit,apiserver}/validation` in k8s.io/apiserver, and of
//! `admission/api/validation` in k8s.io/pod-security-admission. They neither compile CEL
//! expressions nor look for files. `tests/api_server.rs` compares them with a real API server.

mod admission;
mod audit;
mod authentication;
mod authorization;
mod encryption;

use crate::config::MachineConfig;

use super::Violation;
use super::names::is_dns_subdomain;
use super::rules::Condition::IsNotEmpty;
use super::rules::Rule::{self, In, Required, When};
use super::rules::{Format, RulesByKind, violations};

const MAIN_DOCUMENT: &[Rule] = &[In(
    "cluster.apiServer",
    &[
        In("admissionControl[]", admission::PLUGIN),
        // Talos replaces an empty policy with its default.
        In("auditPolicy", &[When(IsNotEmpty, audit::POLICY)]),
        In("authorizationConfig[]", authorization::AUTHORIZER),
    ],
)];

const DOCUMENTS: RulesByKind = &[
    ("KubeAdmissionControlConfig", admission::PLUGIN),
    (
        "KubeAuditPolicyConfig",
        &[
            Required("configuration"),
            In("configuration", audit::POLICY),
        ],
    ),
    (
        "KubeAuthenticationConfig",
        &[In("configuration", authentication::CONFIGURATION)],
    ),
    ("KubeAuthorizerConfig", authorization::AUTHORIZER),
    (
        "KubeEtcdEncryptionConfig",
        &[In("config", encryption::CONFIGURATION)],
    ),
];

const DNS_SUBDOMAIN: Format = Format {
    expected: "a lowercase DNS name",
    is_valid: is_dns_subdomain,
};

/// Returns the settings of admission, audit, authentication, authorization and encryption with
/// which the API server does not start.
pub fn refused_by_api_server(config: &MachineConfig) -> Vec<Violation> {
    // None of the rules depends on the version of Talos.
    const MINOR: u16 = 0;
    let documents = config.documents();
    let mut found = documents
        .main()
        .map_or_default(|main| violations(MAIN_DOCUMENT, main, "", MINOR));
    for (kind, rules) in DOCUMENTS {
        for document in documents.get_all(kind) {
            let prefix = match document.text_at(&["name"]) {
                Some(name) => format!("{kind}[{name}]: "),
                None => format!("{kind}: "),
            };
            found.extend(violations(rules, document, &prefix, MINOR));
        }
    }
    found.extend(admission::check_enabled_plugins(documents));
    found.extend(authorization::check_chain(documents));
    found
}
