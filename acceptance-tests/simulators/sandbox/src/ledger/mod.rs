//! Records every call to the sandbox in one sequence, and injects faults into calls.
//!
//! A server handles a call like this:
//!
//! ```
//! # use sandbox::ledger::{Answer, Ledger, Plane};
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
mod injection;
mod matcher;

use std::future::Future;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use serde_json::Value as Json;
use tokio::sync::watch;

pub use self::call::{Call, Outcome, Plane};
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
    is_due: Box<dyn FnMut(&Call) -> bool + Send>,
    hook: Hook,
    answer: Answer,
}

#[derive(Default)]
struct State {
    calls: Vec<Call>,
    injected: Vec<Injected>,
    hooks: Vec<HookedCall>,
    next_injection: u64,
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
        for injected in &mut state.injected {
            // Only the first fault applies. The others remain for later calls.
            if matches!(injected.injection, Injection::Fault(_)) && fault.is_some() {
                continue;
            }
            if injected.remaining == Some(0) || !injected.matcher.take(&call) {
                continue;
            }
            injected.remaining = injected.remaining.map(|remaining| remaining - 1);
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
    /// them.
    pub fn inject(
        &self,
        matcher: Matcher,
        injection: Injection,
        times: Option<u32>,
    ) -> InjectionId {
        let mut state = self.shared.state();
        state.next_injection += 1;
        let id = InjectionId(state.next_injection);
        state.injected.push(Injected {
            id,
            matcher,
            injection,
            remaining: times,
        });
        id
    }

    /// Removes an injection. Returns false if it does not exist anymore.
    pub fn withdraw(&self, id: InjectionId) -> bool {
        let mut state = self.shared.state();
        let before = state.injected.len();
        state.injected.retain(|injected| injected.id != id);
        before != state.injected.len()
    }

    /// Removes all injections and hooks.
    pub fn clear(&self) {
        let mut state = self.shared.state();
        state.injected.clear();
        state.hooks.clear();
    }

    /// Runs `hook` once, after the first matching call was executed and before its response is
    /// sent. With `lose`, the response is lost.
    pub fn on_answer<F, R>(&self, mut trigger: impl Trigger, lose: bool, hook: F)
    where
        F: FnOnce(Call) -> R + Send + 'static,
        R: Future<Output = ()> + Send + 'static,
    {
        let answer = if lose { Answer::Lose } else { Answer::Send };
        let hook: Hook = Box::new(move |call| Box::pin(hook(call)));
        self.shared.state().hooks.push(HookedCall {
            is_due: Box::new(move |call| trigger.fires(call)),
            hook,
            answer,
        });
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
                    due.push(state.hooks.remove(index));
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

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn begin(ledger: &Ledger, action: &str) -> Ticket {
        ledger.begin(
            Plane::Cloud,
            "ec2",
            action,
            json!({"Name": action, "Count": 2}),
        )
    }

    #[tokio::test]
    async fn numbers_all_calls_in_one_sequence() {
        let ledger = Ledger::new();
        assert_eq!(begin(&ledger, "A").number(), 1);
        assert_eq!(
            ledger
                .begin(Plane::Talos, "i-1", "Version", json!({}))
                .number(),
            2
        );
        assert_eq!(ledger.count(&Matcher::plane(Plane::Talos)), 1);
        assert_eq!(ledger.calls_after(1).len(), 1);
    }

    #[tokio::test]
    async fn injects_faults_after_skipped_calls_as_often_as_requested() {
        let ledger = Ledger::new();
        ledger.inject(
            Matcher::cloud("ec2", "A").after(1),
            Injection::Fault(Fault::Throttle),
            Some(1),
        );
        assert_eq!(begin(&ledger, "B").fault().await, None);
        assert_eq!(begin(&ledger, "A").fault().await, None);
        assert_eq!(begin(&ledger, "A").fault().await, Some(Fault::Throttle));
        assert_eq!(begin(&ledger, "A").fault().await, None);
    }

    #[tokio::test]
    async fn withdraws_injections() {
        let ledger = Ledger::new();
        let id = ledger.inject(
            Matcher::any().with("Count", "2"),
            Injection::Fault(Fault::ServerError),
            None,
        );
        assert!(begin(&ledger, "A").fault().await.is_some());
        assert!(ledger.withdraw(id));
        assert!(begin(&ledger, "A").fault().await.is_none());
        assert!(!ledger.withdraw(id));
    }

    #[tokio::test]
    async fn hooks_run_once_and_can_lose_the_response() {
        let ledger = Ledger::new();
        let (sender, receiver) = tokio::sync::oneshot::channel();
        ledger.on_answer(Matcher::action("A"), true, |call| async move {
            let _ = sender.send(call.number);
        });
        assert_eq!(begin(&ledger, "B").answer().await, Answer::Send);
        assert_eq!(begin(&ledger, "A").answer().await, Answer::Lose);
        assert_eq!(receiver.await.ok(), Some(2));
        assert_eq!(begin(&ledger, "A").answer().await, Answer::Send);
        let outcomes: Vec<Outcome> = ledger
            .calls()
            .into_iter()
            .map(|call| call.outcome)
            .collect();
        assert_eq!(outcomes, [Outcome::Ok, Outcome::Lost, Outcome::Ok]);
    }

    #[tokio::test]
    async fn waits_for_calls_that_complete_later() {
        let ledger = Ledger::new();
        let ticket = begin(&ledger, "A");
        let waiting = ledger.clone();
        let wait = tokio::spawn(async move {
            waiting
                .wait_answered(&Matcher::action("A"), 1, Duration::from_secs(5))
                .await
        });
        ticket.failed("Nope");
        ticket.answer().await;
        let calls = wait.await.ok().flatten().unwrap_or_default();
        assert_eq!(
            calls.first().map(|call| call.outcome.clone()),
            Some(Outcome::Failed("Nope".to_owned()))
        );
    }
}
