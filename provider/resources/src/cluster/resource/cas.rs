//! What a refresh says about the CAs of a cluster.

use tf_provider::{Diagnostic, ReadContext};
use time::{Duration, OffsetDateTime};

use crate::cluster::access::keyring::Keyring;
use crate::cluster::model::ClusterModel;
use crate::provider_data::ProviderData;

/// Long enough to move to a new cluster.
const NOTICE: Duration = Duration::days(365);

pub(super) fn refresh(cx: &ReadContext<ProviderData>, keyring: &Keyring, state: &mut ClusterModel) {
    // A restore with an earlier release can have brought older CAs back.
    if let Some(generation) = state.ca_generation.known_mut() {
        *generation = (*generation).min(keyring.generation.into());
    }
    if let Some(id) = state.id.as_str()
        && let Some(warning) =
            expiry_warning(id, &keyring.bundle.ca_expiries(), OffsetDateTime::now_utc())
    {
        cx.warn(warning);
    }
}

fn expiry_warning(
    id: &str,
    expiries: &[(&str, OffsetDateTime)],
    now: OffsetDateTime,
) -> Option<Diagnostic> {
    let lines: Vec<String> = expiries
        .iter()
        .filter(|(_, expiry)| *expiry <= now + NOTICE)
        .map(|(name, expiry)| format!("- {name}: {}", expiry.date()))
        .collect();
    (!lines.is_empty()).then(|| {
        Diagnostic::warning(format!("CAs of cluster `{id}` expire")).detail(format!(
            "The cluster stops working on the first of these days:\n{}\n\n\
             To renew the Talos and Kubernetes CAs, increase `ca_generation`. The provider cannot \
             rotate the others: move the workloads to a new cluster.",
            lines.join("\n")
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_the_cas_that_expire_within_a_year() {
        let now = OffsetDateTime::UNIX_EPOCH;
        let expiries = [
            ("the Talos CA", now + Duration::days(366)),
            ("the etcd CA", now + Duration::days(5)),
        ];
        assert!(expiry_warning("demo", &expiries[..1], now).is_none());
        let warning = expiry_warning("demo", &expiries, now).unwrap();
        assert!(
            warning
                .detail_text()
                .contains("days:\n- the etcd CA: 1970-01-06\n\n")
        );
    }
}
