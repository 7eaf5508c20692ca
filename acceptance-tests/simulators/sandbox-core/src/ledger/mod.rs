//! Records every call to the sandbox in one sequence, and injects faults into calls. An
//! [`Audit`] fails the test if one of them never happens.
//!
//! A server handles a call like this:
//!
//! ```
//! # use sandbox_core::ledger::{Answer, Ledger, Plane};
//! # async fn serve(ledger: &Ledger) {
//! let ticket = ledger.begin(Plane::Talos, "10.0.0.4", "Bootstrap", serde_json::json!({}));
//! if let Some(fault) = ticket.fault().await {
//!     ticket.failed(fault.code());
//!     // respond with `fault`
//! } else {
//!     ticket.ok();
//! }
//! match ticket.answer().await {
//!     Answer::Send => { /* send the response */ }
//!     Answer::Lose => { /* close the connection without a response */ }
//! }
//! # }
//! ```

mod call;
mod expectations;
mod injection;
mod matcher;
#[cfg(test)]
mod tests;

use std::future::Future;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use serde_json::Value as Json;
use tokio::sync::watch;

pub use self::call::{Call, Outcome, Plane};
use self::expectations::Expectations;
pub use self::injection::{Fault, Injection, InjectionId};
pub use self::matcher::{Matcher, Trigger};

/// Whether to send the response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    /// Send it.
    Send,
    /// Close the connection.
    Lose,
}

type HookFuture = Pin<Box<dyn Future<Output = ()> + Send>>;
type Hook = Box<dyn FnOnce(Call) -> HookFuture + Send>;

struct Injected {
    id: InjectionId,
    matcher: Matcher,
    injection: Injection,
    remaining: Option<u32>,
}

struct HookedCall {
    id: InjectionId,
    is_due: Box<dyn FnMut(&Call) -> bool + Send>,
    hook: Hook,
    answer: Answer,
}

#[derive(Default)]
struct State {
    calls: Vec<Call>,
    injected: Vec<Injected>,
    hooks: Vec<HookedCall>,
    expectations: Expectations,
}

struct Shared {
    opened: Instant,
    state: Mutex<State>,
    /// Updated whenever a call starts or ends.
    changes: watch::Sender<u64>,
}

impl Shared {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn changed(&self) {
        self.changes.send_modify(|count| *count += 1);
    }
}

/// Records all calls. Clones share the same calls.
#[derive(Clone)]
pub struct Ledger {
    shared: Arc<Shared>,
}

impl Default for Ledger {
    fn default() -> Self {
        Self::new()
    }
}

impl Ledger {
    /// Creates an empty ledger.
    pub fn new() -> Self {
        Self {
            shared: Arc::new(Shared {
                opened: Instant::now(),
                state: Mutex::default(),
                changes: watch::Sender::new(0),
            }),
        }
    }

    /// Allows injections until the result is dropped. Each sandbox calls this for its ledger.
    pub fn audit(&self) -> Audit {
        self.shared.state().expectations.is_audited = true;
        Audit(Arc::clone(&self.shared))
    }

    /// Records a new call and determines its injections. `detail` must not contain secrets.
    pub fn begin(
        &self,
        plane: Plane,
        service: impl Into<String>,
        action: impl Into<String>,
        detail: Json,
    ) -> Ticket {
        let mut state = self.shared.state();
        let call = Call {
            number: state.calls.len() as u64 + 1,
            plane,
            service: service.into(),
            action: action.into(),
            detail,
            outcome: Outcome::Open,
            at: self.shared.opened.elapsed(),
        };
        let mut fault = None;
        let mut delay = Duration::ZERO;
        let mut lose = false;
        let State {
            injected,
            expectations,
            ..
        } = &mut *state;
        for injected in injected {
            // Only the first fault applies. The others remain for later calls.
            if matches!(injected.injection, Injection::Fault(_)) && fault.is_some() {
                continue;
            }
            if injected.remaining == Some(0) || !injected.matcher.take(&call) {
                continue;
            }
            injected.remaining = injected.remaining.map(|remaining| remaining - 1);
            expectations.record(injected.id);
            match &injected.injection {
                Injection::Fault(value) => fault = Some(value.clone()),
                Injection::Delay(value) => delay += *value,
                Injection::LoseAnswer => lose = true,
            }
        }
        state
            .injected
            .retain(|injected| injected.remaining != Some(0));
        let number = call.number;
        state.calls.push(call);
        drop(state);
        self.shared.changed();
        Ticket {
            shared: Arc::clone(&self.shared),
            number,
            fault,
            delay,
            lose,
        }
    }

    /// Returns all calls in order.
    pub fn calls(&self) -> Vec<Call> {
        self.shared.state().calls.clone()
    }

    /// Returns the calls after the one with this number.
    pub fn calls_after(&self, number: u64) -> Vec<Call> {
        let state = self.shared.state();
        let from = usize::try_from(number)
            .unwrap_or(usize::MAX)
            .min(state.calls.len());
        state.calls[from..].to_vec()
    }

    /// Returns the number of the latest call, or 0.
    pub fn newest(&self) -> u64 {
        self.shared.state().calls.len() as u64
    }

    /// Returns the number of matching calls.
    pub fn count(&self, matcher: &Matcher) -> usize {
        self.shared
            .state()
            .calls
            .iter()
            .filter(|call| matcher.matches(call))
            .count()
    }

    /// Injects a fault, delay or lost response into the next `times` matching calls, or into all of
    /// them. It must happen that often, or at least once.
    #[track_caller]
    pub fn inject(
        &self,
        matcher: Matcher,
        injection: Injection,
        times: Option<u32>,
    ) -> InjectionId {
        let mut state = self.shared.state();
        let description = format!("{injection:?} at {matcher:?}");
        let id = state.expectations.add(description, times.unwrap_or(1));
        state.injected.push(Injected {
            id,
            matcher,
            injection,
            remaining: times,
        });
        id
    }

    /// Declares that an injection or hook may never happen. Say why in a comment.
    pub fn make_optional(&self, id: InjectionId) {
        self.shared.state().expectations.remove(id);
    }

    /// Adds a fault outside of calls to the audit, until [`Ledger::record_fault`].
    #[track_caller]
    pub(crate) fn expect_fault(&self, description: String) -> InjectionId {
        self.shared.state().expectations.add(description, 1)
    }

    pub(crate) fn record_fault(&self, id: InjectionId) {
        self.shared.state().expectations.record(id);
    }

    /// Removes an injection or hook. Returns false if it does not exist anymore.
    pub fn withdraw(&self, id: InjectionId) -> bool {
        let mut state = self.shared.state();
        let before = state.injected.len() + state.hooks.len();
        state.injected.retain(|injected| injected.id != id);
        state.hooks.retain(|hooked| hooked.id != id);
        before != state.injected.len() + state.hooks.len()
    }

    /// Removes all injections and hooks.
    pub fn clear(&self) {
        let mut state = self.shared.state();
        state.injected.clear();
        state.hooks.clear();
    }

    /// Runs `hook` once, after the first matching call was executed and before its response is
    /// sent. With `lose`, the response is lost. The hook must run.
    #[track_caller]
    pub fn on_answer<F, R>(&self, mut trigger: impl Trigger, lose: bool, hook: F) -> InjectionId
    where
        F: FnOnce(Call) -> R + Send + 'static,
        R: Future<Output = ()> + Send + 'static,
    {
        let answer = if lose { Answer::Lose } else { Answer::Send };
        let hook: Hook = Box::new(move |call| Box::pin(hook(call)));
        let mut state = self.shared.state();
        let id = state.expectations.add("a hook".to_owned(), 1);
        state.hooks.push(HookedCall {
            id,
            is_due: Box::new(move |call| trigger.fires(call)),
            hook,
            answer,
        });
        id
    }

    /// Waits until `count` matching calls have completed, and returns them. Returns `None` after
    /// the timeout.
    pub async fn wait_answered(
        &self,
        matcher: &Matcher,
        count: usize,
        limit: Duration,
    ) -> Option<Vec<Call>> {
        let mut changes = self.shared.changes.subscribe();
        let wait = async {
            loop {
                changes.borrow_and_update();
                let done: Vec<Call> = self
                    .calls()
                    .into_iter()
                    .filter(|call| call.outcome != Outcome::Open && matcher.matches(call))
                    .collect();
                if done.len() >= count {
                    return done;
                }
                if changes.changed().await.is_err() {
                    return done;
                }
            }
        };
        tokio::time::timeout(limit, wait).await.ok()
    }
}

/// Panics when dropped if an injection or hook has not happened, even if it was withdrawn.
///
/// The test itself must drop it. Give tasks and hooks only a weak reference to a sandbox.
#[must_use]
pub struct Audit(Arc<Shared>);

impl Drop for Audit {
    fn drop(&mut self) {
        let missed = self.0.state().expectations.finish();
        assert!(
            missed.is_empty() || std::thread::panicking(),
            "injected faults did not happen:\n{missed}Correct the test, or call \
             `Ledger::make_optional` if that is by design."
        );
    }
}

/// A call in progress.
pub struct Ticket {
    shared: Arc<Shared>,
    number: u64,
    fault: Option<Fault>,
    delay: Duration,
    lose: bool,
}

impl Ticket {
    /// Returns the number of the call.
    pub fn number(&self) -> u64 {
        self.number
    }

    /// Waits for injected delays. Returns the error that the server must send instead of executing
    /// the call, if any.
    pub async fn fault(&self) -> Option<Fault> {
        if !self.delay.is_zero() {
            tokio::time::sleep(self.delay).await;
        }
        self.fault.clone()
    }

    /// Adds a parameter that is only known later, such as the ID of a new resource.
    pub fn note(&self, key: &str, value: impl Into<Json>) {
        let mut state = self.shared.state();
        if let Some(Json::Object(detail)) = self.call(&mut state).map(|call| &mut call.detail) {
            detail.insert(key.to_owned(), value.into());
        }
    }

    /// Records success.
    pub fn ok(&self) {
        self.set(Outcome::Ok);
    }

    /// Records an error.
    pub fn failed(&self, code: impl Into<String>) {
        self.set(Outcome::Failed(code.into()));
    }

    /// Runs the hooks, and returns whether to send the response.
    pub async fn answer(self) -> Answer {
        let mut answer = if self.lose {
            Answer::Lose
        } else {
            Answer::Send
        };
        let (call, hooks) = {
            let mut state = self.shared.state();
            let Some(call) = self.call(&mut state).cloned() else {
                return answer;
            };
            let mut due = Vec::new();
            let mut index = 0;
            while index < state.hooks.len() {
                if (state.hooks[index].is_due)(&call) {
                    let hooked = state.hooks.remove(index);
                    state.expectations.record(hooked.id);
                    due.push(hooked);
                } else {
                    index += 1;
                }
            }
            (call, due)
        };
        for hooked in hooks {
            (hooked.hook)(call.clone()).await;
            if hooked.answer == Answer::Lose {
                answer = Answer::Lose;
            }
        }
        match answer {
            Answer::Lose => self.set(Outcome::Lost),
            // The default for servers that record no result.
            Answer::Send if call.outcome == Outcome::Open => self.set(Outcome::Ok),
            Answer::Send => {}
        }
        answer
    }

    fn call<'a>(&self, state: &'a mut State) -> Option<&'a mut Call> {
        let index = usize::try_from(self.number).ok()?.checked_sub(1)?;
        state.calls.get_mut(index)
    }

    fn set(&self, outcome: Outcome) {
        if let Some(call) = self.call(&mut self.shared.state()) {
            call.outcome = outcome;
        }
        self.shared.changed();
    }
}
