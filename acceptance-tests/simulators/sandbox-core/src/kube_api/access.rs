//! Authentication with client certificates, and authorization with the default RBAC rules and
//! the bindings of groups to `cluster-admin`.

use std::sync::Arc;

use http::StatusCode;
use rustls::server::danger::ClientCertVerifier;
use rustls_pki_types::{CertificateDer, UnixTime};

use super::error::{StatusError, qualified};
use super::request::{Request, Target};
use super::store::{Resource, Store};
use crate::json::items;

/// Members have all permissions.
const MASTERS: &str = "system:masters";

/// Paths that every authenticated user can read (`system:public-info-viewer` and
/// `system:discovery`).
const PUBLIC: [&str; 6] = ["/healthz", "/livez", "/readyz", "/version", "/api", "/apis"];

/// User in a client certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct User {
    /// Common name.
    pub(super) name: String,
    /// Organizations.
    pub(super) groups: Vec<String>,
}

impl User {
    /// Returns the user, or `None` without a client certificate of the cluster's CA.
    pub(super) fn of(
        chain: Option<&[CertificateDer<'_>]>,
        clients: &Arc<dyn ClientCertVerifier>,
    ) -> Option<Self> {
        let (certificate, intermediates) = chain?.split_first()?;
        clients
            .verify_client_cert(certificate, intermediates, UnixTime::now())
            .ok()?;
        let (_, parsed) = x509_parser::parse_x509_certificate(certificate).ok()?;
        let subject = parsed.subject();
        let name = subject
            .iter_common_name()
            .next()
            .and_then(|name| name.as_str().ok())
            .unwrap_or_default()
            .to_owned();
        let groups = subject
            .iter_organization()
            .filter_map(|group| group.as_str().ok())
            .map(str::to_owned)
            .collect();
        Some(Self { name, groups })
    }

    fn has_all_permissions(&self, store: &Store) -> bool {
        let is_member = |name: &str| self.groups.iter().any(|group| group == name);
        is_member(MASTERS)
            || store
                .list(Resource::ClusterRoleBindings, None)
                .filter(|(_, binding)| binding["roleRef"]["name"] == "cluster-admin")
                .flat_map(|(_, binding)| items(&binding["subjects"]))
                .filter(|subject| subject["kind"] == "Group")
                .any(|subject| subject["name"].as_str().is_some_and(is_member))
    }
}

/// Returns 401 for unauthenticated requests and 403 for missing permissions.
pub(super) fn check(
    user: Option<&User>,
    request: &Request,
    store: &Store,
) -> Result<(), StatusError> {
    let user = user.ok_or_else(StatusError::unauthorized)?;
    if user.has_all_permissions(store) {
        return Ok(());
    }
    let path = request.path();
    let below = |public: &str| {
        path.strip_prefix(public)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    };
    if let Target::Objects(objects) = request.target() {
        let resource = objects.resource;
        let what = match &objects.name {
            Some(name) => format!("{} \"{name}\"", qualified(resource)),
            None => qualified(resource),
        };
        let scope = match &objects.namespace {
            Some(namespace) => format!("in the namespace \"{namespace}\""),
            None => "at the cluster scope".to_owned(),
        };
        let message = format!(
            "{what} is forbidden: User \"{}\" cannot {} resource \"{}\" in API group \"{}\" \
             {scope}",
            user.name,
            request.verb(),
            objects.resource_and_part(),
            resource.group(),
        );
        return Err(StatusError::new(
            StatusCode::FORBIDDEN,
            "Forbidden",
            message,
        ));
    }
    if request.verb() == "get" && PUBLIC.into_iter().any(below) {
        return Ok(());
    }
    let message = format!(
        "forbidden: User \"{}\" cannot {} path \"{path}\"",
        user.name,
        request.verb()
    );
    Err(StatusError::new(
        StatusCode::FORBIDDEN,
        "Forbidden",
        message,
    ))
}
