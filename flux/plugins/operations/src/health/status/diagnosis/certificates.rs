//! The issuance and the expiry of certificates.

use time::{Duration, OffsetDateTime};

use super::subject;
use crate::clients::certificates;
use crate::clients::kubernetes::kinds;
use crate::health::status::model::{Certificate, ClusterStatus, ProblemKind};
use crate::health::status::snapshot::Snapshot;
use crate::output::duration::{format_time, short, since, until};

/// How long cert-manager may try a renewal before it is a problem.
const RENEWAL_GRACE: Duration = Duration::hours(1);
/// How long a renewal can take if nothing is wrong.
const RENEWAL_TIME: Duration = Duration::minutes(10);
/// Only a person renews the database's CA, and it must outlast the 90 days of the certificates that
/// it signs.
const CA_NOTICE: Duration = Duration::days(90);

struct Expiry {
    subject: String,
    time: OffsetDateTime,
    /// When to start warning.
    overdue: Option<OffsetDateTime>,
    advice: &'static str,
}

pub(super) fn diagnose(snapshot: &Snapshot, status: &mut ClusterStatus) {
    let now = OffsetDateTime::now_utc();
    for certificate in snapshot.objects(kinds::CERTIFICATE) {
        let renewal = certificate.time("/status/renewalTime");
        if renewal.is_some_and(|time| (time..time.saturating_add(RENEWAL_TIME)).contains(&now)) {
            continue;
        }
        let challenges = snapshot.objects(kinds::CHALLENGE);
        if let Some(problem) = certificates::issuance_problem(certificate, challenges) {
            status.warning(subject(kinds::CERTIFICATE, certificate), problem);
        }
    }
    let managed = snapshot
        .objects(kinds::CERTIFICATE)
        .iter()
        .filter_map(|certificate| {
            Some(Expiry {
                subject: subject(kinds::CERTIFICATE, certificate),
                time: certificate.time("/status/notAfter")?,
                overdue: certificate
                    .time("/status/renewalTime")
                    .map(|time| time.saturating_add(RENEWAL_GRACE)),
                advice: "cert-manager has not renewed it",
            })
        });
    let pem = snapshot
        .database_ca
        .iter()
        .flatten()
        .find_map(|secret| secret.secret_value("tls.crt"))
        .unwrap_or_default();
    let ca = certificates::from_pem(&pem)
        .iter()
        .filter_map(|certificate| certificates::expiry(certificate))
        .min();
    let ca = ca.map(|time| Expiry {
        subject: "CA of the database".to_owned(),
        time,
        overdue: Some(time.saturating_sub(CA_NOTICE)),
        advice: "Run `flux inferadb secrets rotate ENV foundationdb-ca`",
    });
    let expiries = managed.chain(ca).collect::<Vec<_>>();
    for Expiry {
        subject,
        time,
        overdue,
        advice,
    } in &expiries
    {
        if *time <= now {
            status.error(
                ProblemKind::Expired,
                subject,
                format!("expired {} ago. {advice}", short(since(*time))),
            );
        } else if overdue.is_some_and(|overdue| overdue <= now) {
            status.warning(
                subject,
                format!("expires in {}. {advice}", short(until(*time))),
            );
        }
    }
    let first = expiries.into_iter().min_by_key(|expiry| expiry.time);
    status.certificate = first.map(|first| Certificate {
        name: first.subject,
        expires: format_time(first.time),
    });
}
