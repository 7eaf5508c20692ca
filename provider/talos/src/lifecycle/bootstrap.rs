//! Bootstrapping etcd: once per cluster, on one node.

use std::time::Duration;

use tokio::{
    sync::Mutex,
    time::{Instant, sleep},
};

use super::{
    Error, Operation,
    crashes::Watch,
    wait::{CALL_TIMEOUT, Check, RetryPolicy, first_few},
};
use crate::client::{self, ETCD, ErrorKind};
use crate::snapshot::SnapshotFormat;

const STEP: &str = "Bootstrapping etcd";

/// Talos waits up to 5 s for time synchronization before it responds.
const BOOTSTRAP_TIMEOUT: Duration = Duration::from_secs(15);

/// Failed preconditions that pass by themselves, unlike
/// `bootstrap can only be performed on a control plane node`.
const TEMPORARY: [&str; 2] = ["bootstrap is not available yet", "time is not in sync yet"];

/// Whether a call bootstrapped etcd.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bootstrap {
    /// This call did.
    Started,
    /// The node already had etcd data.
    AlreadyDone,
}

impl Operation<'_> {
    /// Bootstraps etcd on `node`.
    ///
    /// Always pass the same node, and store which one it is before the first call: bootstrapping a
    /// second node creates a second etcd cluster.
    pub async fn bootstrap(&self, node: &str) -> Result<Bootstrap, Error> {
        self.bootstrap_from(node, None).await
    }

    /// Bootstraps etcd on `node`, with the data of an uploaded snapshot if there is one.
    pub(super) async fn bootstrap_from(
        &self,
        node: &str,
        snapshot: Option<SnapshotFormat>,
    ) -> Result<Bootstrap, Error> {
        let node = &self.talos.node(node).with_timeout(BOOTSTRAP_TIMEOUT);
        let retry = &Mutex::new(RetryPolicy::default());
        self.wait_until(STEP, || async move {
            let response = match snapshot {
                None => node.bootstrap().await,
                Some(format) => node.bootstrap_from_snapshot(format).await,
            };
            check_response(response, &mut *retry.lock().await)
                .map_err(|source| Error::Node { step: STEP, source })
        })
        .await
    }

    /// Returns whether etcd has started on any of these nodes. If not, it is safe to bootstrap any
    /// of them, even if another node was chosen before.
    ///
    /// Returns `true` as soon as one node has started etcd. Returns `false` only after every node
    /// has responded twice, because a node that boots with etcd data also looks unbootstrapped for
    /// a moment.
    pub async fn is_etcd_bootstrapped(&self, control_plane: &[String]) -> Result<bool, Error> {
        const SECOND_CHECK_AFTER: Duration = Duration::from_secs(5);
        if self.has_etcd_started(control_plane).await? {
            return Ok(true);
        }
        sleep(SECOND_CHECK_AFTER).await;
        self.has_etcd_started(control_plane).await
    }

    /// Returns the address of a healthy etcd member. Waits for up to five minutes, because etcd may
    /// be booting.
    pub async fn find_etcd_member(&self, control_plane: &[String]) -> Result<String, Error> {
        const TIMEOUT: Duration = Duration::from_mins(5);
        let operation = self.with_deadline(self.deadline.min(Instant::now() + TIMEOUT));
        operation
            .wait_until("Looking for a healthy etcd member", || async move {
                let members = self
                    .talos
                    .each(control_plane, CALL_TIMEOUT, |node| async move {
                        node.etcd_member_id().await
                    })
                    .await;
                let healthy = members
                    .into_iter()
                    .find(|(_, member)| matches!(member, Ok(Some(_))));
                Ok(healthy.map_or_else(
                    || Check::Pending("etcd is not healthy on any node".to_owned()),
                    |(address, _)| Check::Ready(address),
                ))
            })
            .await
    }

    async fn has_etcd_started(&self, control_plane: &[String]) -> Result<bool, Error> {
        let wait = self.wait_until("Checking whether etcd is bootstrapped", || async move {
            let responses = self
                .talos
                .each(control_plane, CALL_TIMEOUT, |node| async move {
                    Ok((node.etcd_member_id().await?, node.service_list().await?))
                })
                .await;
            let mut undecided = Vec::new();
            for (address, response) in responses {
                match response {
                    Err(error) => undecided.push(error.to_string()),
                    Ok((Some(_), _)) => return Ok(Check::Ready(true)),
                    Ok((None, services)) => {
                        match services.into_iter().find(|service| service.id == ETCD) {
                            // Talos reports this state while it waits for bootstrap.
                            Some(etcd)
                                if etcd.state == "Preparing"
                                    && etcd.message == "Running pre state" => {}
                            Some(etcd)
                                if ["Running", "Stopping", "Finished"]
                                    .contains(&etcd.state.as_str()) =>
                            {
                                return Ok(Check::Ready(true));
                            }
                            Some(etcd) => undecided.push(format!(
                                "`{address}`: etcd is {}: {}",
                                etcd.state, etcd.message
                            )),
                            None => undecided
                                .push(format!("`{address}`: the etcd service does not exist yet")),
                        }
                    }
                }
            }
            Ok(if undecided.is_empty() {
                Check::Ready(false)
            } else {
                Check::Pending(first_few(&undecided))
            })
        });
        self.unless_crashing(control_plane, Watch::Service(ETCD), wait)
            .await
    }
}

fn check_response(
    response: Result<(), client::Error>,
    retry: &mut RetryPolicy,
) -> Result<Check<Bootstrap>, client::Error> {
    let error = match response {
        Ok(()) => return Ok(Check::Ready(Bootstrap::Started)),
        Err(error) => error,
    };
    match &error.kind {
        ErrorKind::AlreadyExists(_) => Ok(Check::Ready(Bootstrap::AlreadyDone)),
        ErrorKind::FailedPrecondition(reason)
            if TEMPORARY.iter().any(|known| reason.contains(known)) =>
        {
            Ok(Check::Pending(format!("`{}`: {reason}", error.node)))
        }
        ErrorKind::FailedPrecondition(_) | ErrorKind::NotFound(_) | ErrorKind::Malformed(_) => {
            Err(error)
        }
        _ if retry.should_retry(&error) => Ok(Check::Pending(error.to_string())),
        _ => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use tonic::Code;

    use super::*;

    /// Returns `None` if the call is retried.
    fn after(kind: ErrorKind) -> Result<Option<Bootstrap>, ErrorKind> {
        let error = client::Error {
            node: "10.0.0.1".to_owned(),
            call: "Bootstrap",
            kind,
        };
        match check_response(Err(error), &mut RetryPolicy::default()) {
            Ok(Check::Ready(bootstrap)) => Ok(Some(bootstrap)),
            Ok(Check::Pending(_)) => Ok(None),
            Err(error) => Err(error.kind),
        }
    }

    #[test]
    fn existing_etcd_data_means_already_done() {
        let response = ErrorKind::AlreadyExists("etcd data directory is not empty".to_owned());
        assert_eq!(after(response), Ok(Some(Bootstrap::AlreadyDone)));
    }

    #[test]
    fn retries_temporary_errors() {
        for kind in [
            ErrorKind::FailedPrecondition("bootstrap is not available yet".to_owned()),
            ErrorKind::FailedPrecondition("time is not in sync yet".to_owned()),
            ErrorKind::Unreachable("connection refused".to_owned()),
            ErrorKind::DeadlineExceeded(BOOTSTRAP_TIMEOUT),
            ErrorKind::Unavailable("machined restarts".to_owned()),
            ErrorKind::Untrusted("not valid yet".to_owned()),
            ErrorKind::Other {
                code: Code::Internal,
                message: String::new(),
            },
        ] {
            assert_eq!(after(kind.clone()), Ok(None), "{kind}");
        }
    }

    #[test]
    fn fails_on_permanent_errors() {
        for kind in [
            ErrorKind::FailedPrecondition(
                "bootstrap can only be performed on a control plane node".to_owned(),
            ),
            ErrorKind::Unimplemented(
                "bootstrap is only available on control plane nodes".to_owned(),
            ),
            ErrorKind::PermissionDenied("not authorized".to_owned()),
            ErrorKind::InvalidArgument(
                "etcd is not configured, bootstrap is not possible".to_owned(),
            ),
        ] {
            assert_eq!(after(kind.clone()), Err(kind));
        }
    }
}
