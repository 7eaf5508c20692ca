//! Polling: how often to check, when to stop, and which errors to retry.

use std::{collections::BTreeMap, future::Future, time::Duration};

use tokio::{
    sync::Mutex,
    time::{Instant, sleep_until, timeout_at},
};

use super::{Error, Operation};
use crate::client::{self, Client, ErrorKind};

const SHORTEST_INTERVAL: Duration = Duration::from_millis(250);
const LONGEST_INTERVAL: Duration = Duration::from_secs(3);

/// The polling interval is the time that has passed, divided by this. A wait then ends at most
/// about 2 % later than it could. That matters, because a rolling update waits for every node.
const INTERVAL_DIVISOR: u32 = 60;

/// A status that was reported within this time is not reported again.
const REPORT_INTERVAL: Duration = Duration::from_mins(1);

/// Timeout of a call that only reads.
pub(super) const CALL_TIMEOUT: Duration = Duration::from_secs(5);

/// How long to retry when either side rejects the other's certificate. A node whose clock is not
/// set yet shows a certificate that is not valid yet, and an address can still belong to a machine
/// that is shutting down.
pub(super) const REJECTION_GRACE_PERIOD: Duration = if cfg!(test) {
    Duration::from_millis(100)
} else {
    Duration::from_secs(30)
};

/// The result of one check.
pub(super) enum Check<T> {
    /// The condition is met.
    Ready(T),
    /// The condition is not met yet, for this reason.
    Pending(String),
}

/// Whether to check ready nodes again while waiting for the others.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Recheck {
    /// No: the result is final.
    No,
    /// Yes: all nodes must be ready at the same time.
    Yes,
}

/// The status and the pace of one wait. It is not generic, so that it compiles only once.
struct Wait<'a> {
    operation: &'a Operation<'a>,
    step: &'static str,
    started: Instant,
    status: Option<String>,
    /// When each status was reported, because two errors can alternate.
    reported: BTreeMap<String, Instant>,
    /// When the latest new status was reported.
    since: Instant,
}

impl<'a> Wait<'a> {
    fn start(operation: &'a Operation<'a>, step: &'static str) -> Self {
        let started = Instant::now();
        Self {
            operation,
            step,
            started,
            status: None,
            reported: BTreeMap::new(),
            since: started,
        }
    }

    fn report(&mut self, status: String) {
        if self.status.as_deref().unwrap_or_default() == status {
            return;
        }
        let previous = self.reported.get(&status);
        if previous.is_none() {
            self.since = Instant::now();
        }
        if previous.is_none_or(|at| at.elapsed() >= REPORT_INTERVAL) {
            (self.operation.progress)(&format!("{}: {status}", self.step));
            self.reported.insert(status.clone(), Instant::now());
        }
        self.status = Some(status);
    }

    /// Fails if the next check would be after the deadline.
    fn next_check(&self) -> Result<Instant, Error> {
        let interval =
            (self.since.elapsed() / INTERVAL_DIVISOR).clamp(SHORTEST_INTERVAL, LONGEST_INTERVAL);
        let next_check = Instant::now() + interval.mul_f64(rand::random_range(0.8..1.2));
        if next_check >= self.operation.deadline {
            return Err(Error::Timeout {
                step: self.step,
                elapsed: self.started.elapsed(),
                status: self.status.as_deref().unwrap_or("no response").to_owned(),
            });
        }
        Ok(next_check)
    }
}

impl Operation<'_> {
    /// Repeats `check` until it returns [`Check::Ready`]. The interval grows, and is reset by every
    /// new status.
    pub(super) async fn wait_until<T, F>(
        &self,
        step: &'static str,
        mut check: impl FnMut() -> F,
    ) -> Result<T, Error>
    where
        F: Future<Output = Result<Check<T>, Error>>,
    {
        let mut wait = Wait::start(self, step);
        loop {
            match timeout_at(self.deadline, check()).await {
                Ok(Ok(Check::Ready(value))) => return Ok(value),
                Ok(Ok(Check::Pending(reason))) => wait.report(reason),
                Ok(Err(error)) => return Err(error),
                Err(_) => {}
            }
            sleep_until(wait.next_check()?).await;
        }
    }

    /// Repeats calls to a node until `check` returns [`Check::Ready`], and retries errors as
    /// [`RetryPolicy`] allows.
    pub(super) async fn poll_node<T, F>(
        &self,
        step: &'static str,
        check: impl Fn() -> F,
    ) -> Result<T, Error>
    where
        F: Future<Output = Result<Check<T>, client::Error>>,
    {
        let retry = &Mutex::new(RetryPolicy::default());
        let check = &check;
        self.wait_until(step, || async move {
            let error = match check().await {
                Ok(result) => {
                    *retry.lock().await = RetryPolicy::default();
                    return Ok(result);
                }
                Err(error) => error,
            };
            let should_retry = retry.lock().await.should_retry(&error);
            if should_retry {
                Ok(Check::Pending(error.to_string()))
            } else {
                Err(Error::Node {
                    step,
                    source: error,
                })
            }
        })
        .await
    }

    /// Checks nodes in parallel until all of them are ready. Returns the results by address.
    pub(super) async fn poll_nodes<T, F>(
        &self,
        step: &'static str,
        addresses: &[String],
        recheck: Recheck,
        check: impl Fn(Client) -> F,
    ) -> Result<BTreeMap<String, T>, Error>
    where
        F: Future<Output = Result<Check<T>, client::Error>>,
    {
        let state = Mutex::new((BTreeMap::new(), RetryPolicy::default()));
        self.wait_until(step, || async {
            let (ready, retry) = &mut *state.lock().await;
            if recheck == Recheck::Yes {
                ready.clear();
            }
            let unchecked: Vec<&String> = addresses
                .iter()
                .filter(|address| !ready.contains_key(*address))
                .collect();
            let mut pending = Vec::new();
            for (address, result) in self.talos.each(unchecked, CALL_TIMEOUT, &check).await {
                if result.is_ok() {
                    retry.end_grace_period(&address);
                }
                match result {
                    Ok(Check::Ready(value)) => {
                        ready.insert(address, value);
                    }
                    Ok(Check::Pending(reason)) => pending.push(format!("`{address}`: {reason}")),
                    Err(error) if retry.should_retry(&error) => pending.push(error.to_string()),
                    Err(error) => {
                        return Err(Error::Node {
                            step,
                            source: error,
                        });
                    }
                }
            }
            if pending.is_empty() {
                return Ok(Check::Ready(std::mem::take(ready)));
            }
            Ok(Check::Pending(format!(
                "{} of {} nodes are ready; {}",
                ready.len(),
                addresses.len(),
                first_few(&pending)
            )))
        })
        .await
    }
}

/// Decides which errors of nodes to retry: all except those that say that the node will never
/// accept the call. It retries more errors than [`client::Error::is_transient`] names, because
/// `NotFound` and `FailedPrecondition`, for example, can pass while a node boots. Rejected
/// certificates are retried for [`REJECTION_GRACE_PERIOD`].
#[derive(Default)]
pub(super) struct RetryPolicy {
    rejected_since: BTreeMap<String, Instant>,
}

impl RetryPolicy {
    /// Returns whether to retry a call that failed with this error.
    pub(super) fn should_retry(&mut self, error: &client::Error) -> bool {
        match &error.kind {
            ErrorKind::CertificateRejected(_)
            | ErrorKind::CertificateExpired
            | ErrorKind::Untrusted(_) => {
                let since = *self
                    .rejected_since
                    .entry(error.node.clone())
                    .or_insert_with(Instant::now);
                since.elapsed() < REJECTION_GRACE_PERIOD
            }
            ErrorKind::Unauthenticated(_)
            | ErrorKind::PermissionDenied(_)
            | ErrorKind::Unimplemented(_)
            | ErrorKind::InvalidArgument(_) => false,
            _ => {
                self.end_grace_period(&error.node);
                true
            }
        }
    }

    /// Forgets earlier rejections by a node that has responded.
    pub(super) fn end_grace_period(&mut self, node: &str) {
        self.rejected_since.remove(node);
    }
}

/// Joins the first items and counts the rest.
pub(super) fn first_few(items: &[String]) -> String {
    const SHOWN: usize = 4;
    let shown = items
        .iter()
        .take(SHOWN)
        .cloned()
        .collect::<Vec<_>>()
        .join("; ");
    match items.len().saturating_sub(SHOWN) {
        0 => shown,
        more => format!("{shown}; and {more} more"),
    }
}

#[cfg(test)]
mod tests {
    use std::future::{Ready, ready};
    use std::sync::atomic::{AtomicUsize, Ordering};

    use ::time::OffsetDateTime;

    use super::*;
    use crate::client::{Clients, Identity};
    use crate::kubernetes::{self, KubernetesClient};
    use crate::pki::{KeyKind, generate_ca};

    const NODE: &str = "10.0.0.1";

    /// Runs a check that is rejected, then succeeds, and is rejected again. The first interval of
    /// the polls is longer than the grace period.
    fn run<E>(calls: &AtomicUsize, rejection: E) -> Ready<Result<Check<()>, E>> {
        ready(match calls.fetch_add(1, Ordering::SeqCst) {
            0 | 2 => Err(rejection),
            1 => Ok(Check::Pending("not ready".to_owned())),
            _ => Ok(Check::Ready(())),
        })
    }

    #[tokio::test]
    async fn each_rejection_after_a_response_has_its_own_grace_period() {
        let ca = generate_ca(KeyKind::EcdsaP256, None, OffsetDateTime::now_utc()).expect("a CA");
        let identity = Identity::new(ca.crt.clone(), ca.crt, ca.key);
        let operation = Operation {
            talos: Clients::new(&identity).expect("clients"),
            kubernetes: KubernetesClient::new("https://127.0.0.1:1", &identity).expect("a client"),
            deadline: Instant::now() + Duration::from_secs(20),
            drain_timeout: Duration::ZERO,
            progress: &|_| {},
            blocked: &|_| {},
        };
        let rejection = || client::Error {
            node: NODE.to_owned(),
            call: "Version",
            kind: ErrorKind::Untrusted("not valid yet".to_owned()),
        };
        let calls = &AtomicUsize::new(0);
        operation
            .poll_node("Testing", || run(calls, rejection()))
            .await
            .expect("one node");

        let calls = &AtomicUsize::new(0);
        let nodes = [NODE.to_owned()];
        operation
            .poll_nodes("Testing", &nodes, Recheck::No, |_| run(calls, rejection()))
            .await
            .expect("several nodes");

        let rejection = || kubernetes::Error::Api {
            call: String::new(),
            server: String::new(),
            code: 401,
            message: "Unauthorized".to_owned(),
        };
        let calls = &AtomicUsize::new(0);
        let check = || run(calls, rejection());
        operation
            .poll_kubernetes("Testing", REJECTION_GRACE_PERIOD, check)
            .await
            .expect("the Kubernetes API");
    }
}
