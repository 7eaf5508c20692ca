//! Target groups and the health of their targets.

use std::collections::BTreeMap;
use std::net::SocketAddrV4;
use std::time::Instant;

/// A target group of instances.
#[derive(Clone, Debug)]
pub(crate) struct TargetGroup {
    pub(crate) name: String,
    pub(crate) account: String,
    pub(crate) region: String,
    /// Hash of the request that created it.
    pub(crate) fingerprint: String,
    pub(crate) port: u16,
    pub(crate) vpc: String,
    pub(crate) healthy_threshold: u32,
    pub(crate) unhealthy_threshold: u32,
    /// Defaults to the port of the target.
    pub(crate) health_port: Option<u16>,
    /// `preserve_client_ip.enabled`.
    pub(crate) preserves_client_address: bool,
    /// `deregistration_delay.timeout_seconds`.
    pub(crate) deregistration_seconds: u64,
    /// By instance ID and port.
    pub(crate) targets: BTreeMap<(String, u16), Target>,
}

/// A registered instance.
#[derive(Clone, Debug)]
pub(crate) struct Target {
    pub(crate) address: SocketAddrV4,
    pub(crate) zone: String,
    pub(crate) state: TargetState,
    /// Consecutive checks that contradict the state.
    pub(crate) contradictions: u32,
    /// Number of checks since the registration.
    pub(crate) checks: u32,
    /// End of the deregistration delay.
    pub(crate) drained_at: Option<Instant>,
}

/// Health according to the checks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TargetState {
    Initial,
    Healthy,
    Unhealthy,
}

impl Target {
    pub(crate) fn is_draining(&self) -> bool {
        self.drained_at.is_some()
    }

    /// Records the result of a check.
    pub(crate) fn record_check(
        &mut self,
        passed: bool,
        healthy_threshold: u32,
        unhealthy_threshold: u32,
    ) {
        self.checks += 1;
        let (agrees, threshold, next) = match (self.state, passed) {
            (TargetState::Healthy | TargetState::Initial, false) => {
                (false, unhealthy_threshold, TargetState::Unhealthy)
            }
            (TargetState::Unhealthy | TargetState::Initial, true) => {
                (false, healthy_threshold, TargetState::Healthy)
            }
            _ => (true, 0, self.state),
        };
        if agrees {
            self.contradictions = 0;
            return;
        }
        self.contradictions += 1;
        if self.contradictions >= threshold {
            self.state = next;
            self.contradictions = 0;
        }
    }
}

impl TargetGroup {
    /// Removes a terminated instance.
    pub(crate) fn remove_instance(&mut self, instance: &str) {
        self.targets.retain(|(id, _), _| id != instance);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::Ipv4Addr;

    fn target() -> Target {
        Target {
            address: SocketAddrV4::new(Ipv4Addr::LOCALHOST, 1),
            zone: String::new(),
            state: TargetState::Initial,
            contradictions: 0,
            checks: 0,
            drained_at: None,
        }
    }

    #[test]
    fn a_target_becomes_healthy_at_the_threshold() {
        let mut target = target();
        target.record_check(true, 2, 3);
        assert_eq!(target.state, TargetState::Initial);
        target.record_check(true, 2, 3);
        assert_eq!(target.state, TargetState::Healthy);
    }

    #[test]
    fn a_successful_check_resets_the_failures() {
        let mut target = Target {
            state: TargetState::Healthy,
            ..target()
        };
        for passed in [false, false, true, false, false] {
            target.record_check(passed, 2, 3);
        }
        assert_eq!(target.state, TargetState::Healthy);
        target.record_check(false, 2, 3);
        assert_eq!(target.state, TargetState::Unhealthy);
    }
}
