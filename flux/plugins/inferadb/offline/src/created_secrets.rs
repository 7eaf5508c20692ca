//! Secrets that controllers in the cluster create from other objects.

use crate::object::Object;

/// Returns the name of the Secret that a controller creates from an object, in the same namespace.
pub(crate) fn created_secret(object: &Object) -> Option<&str> {
    let spec = &object.0["spec"];
    match (object.group(), object.kind()) {
        ("external-secrets.io", "ExternalSecret") => spec["target"]["name"].as_str().or(Some(object.name())),
        ("cert-manager.io", "Certificate") => spec["secretName"].as_str(),
        ("talos.dev", "ServiceAccount") => Some(object.name()),
        ("secrets.hashicorp.com", _) => spec["destination"]["name"].as_str(),
        ("bitnami.com", "SealedSecret") | ("onepassword.com", "OnePasswordItem") | ("objectbucket.io", "ObjectBucketClaim") => {
            Some(object.name())
        }
        _ => None,
    }
}
