//! Reads what a `kubeconfig` or `talosconfig` contains.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use time::OffsetDateTime;

use crate::pki;
use crate::yaml::{self, Node, Value};

/// Returns when the client certificate of a `kubeconfig` or `talosconfig` expires, or `None` if
/// there is none.
pub fn expiry(config: &str) -> Option<OffsetDateTime> {
    let document = yaml::parse(config).ok()?.into_iter().next()?;
    let certificate = match document.get("users").map(|users| &users.value) {
        Some(Value::List(users)) => users.first()?.get("user")?.get("client-certificate-data")?,
        _ => context(&document)?.get("crt")?,
    };
    let pem = String::from_utf8(STANDARD.decode(certificate.scalar()?).ok()?).ok()?;
    pki::pem_certificate_expiry(&pem)
}

/// Returns the `nodes` of a `talosconfig`.
pub fn talosconfig_nodes(config: &str) -> Option<Vec<String>> {
    let document = yaml::parse(config).ok()?.into_iter().next()?;
    match context(&document)?.get("nodes").map(|nodes| &nodes.value) {
        Some(Value::List(nodes)) => Some(
            nodes
                .iter()
                .filter_map(|node| node.scalar().map(str::to_owned))
                .collect(),
        ),
        _ => Some(Vec::new()),
    }
}

/// Returns the current context of a `talosconfig`.
fn context(document: &Node) -> Option<&Node> {
    document
        .get("contexts")?
        .get(document.get("context")?.scalar()?)
}

#[cfg(test)]
mod tests {
    use time::Duration;

    use super::super::{admin_talosconfig, kubeconfig, provider_certificate};
    use super::*;
    use crate::secrets::SecretsBundle;

    #[test]
    fn reads_nodes_and_expiry() {
        let bundle = SecretsBundle::generate().unwrap();
        let nodes = ["10.0.0.4".to_owned(), "10.0.1.4".to_owned()];
        let talosconfig = admin_talosconfig(
            &bundle,
            "demo",
            &["example.com".to_owned()],
            &nodes,
            Duration::HOUR,
        )
        .unwrap();
        let client = provider_certificate(&bundle, Duration::HOUR).unwrap();
        let kubeconfig = kubeconfig(&bundle, "demo", "https://example.com:6443", &client);
        assert_eq!(talosconfig_nodes(&talosconfig).unwrap(), nodes);
        for config in [talosconfig, kubeconfig] {
            let remaining = expiry(&config).unwrap() - OffsetDateTime::now_utc();
            assert!(
                remaining > Duration::minutes(59) && remaining <= Duration::HOUR,
                "{remaining}"
            );
        }
        assert_eq!(expiry("context: demo\n"), None);
    }
}
