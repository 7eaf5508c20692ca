//! How long nodes take for what they do.

use std::time::Duration;

/// Durations on nodes. Tests depend on their order, not on their length.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timing {
    /// From power-on to the Talos API.
    pub boot: Duration,
    /// Between attempts to get a certificate or to join etcd.
    pub retry: Duration,
    /// From the config to a running kubelet.
    pub kubelet: Duration,
    /// From the bootstrap, or from joining, to a running etcd.
    pub etcd: Duration,
    /// From a running service to its first health check.
    pub health: Duration,
    /// How long a new etcd member is a learner.
    pub learner: Duration,
    /// From a healthy etcd to the Kubernetes API on the same node.
    pub api_server: Duration,
    /// From a new config to the COSI resources that Talos' controllers derive from it.
    pub controllers: Duration,
    /// From a changed static pod to its start: the kubelet looks for changes every 20 s.
    pub static_pod: Duration,
    /// Between two starts of a container that exits at once.
    pub crash: Duration,
    /// How long Talos looks for an image that does not exist.
    pub image_pull: Duration,
    /// From the request for an image to its last layer.
    pub pull: Duration,
    /// From the Kubernetes API to a registered node.
    pub register: Duration,
    /// From a registered node to a ready one.
    pub ready: Duration,
    /// From the deletion of a pod to the end of its containers.
    pub stop_pod: Duration,
    /// When a control-plane node without a bootstrap reaches the stage `running`.
    pub settle: Duration,
    /// From the call to reboot to the end of the API.
    pub down: Duration,
    /// When Kubernetes marks a terminated node as not ready.
    pub unreachable: Duration,
}

impl Timing {
    /// Rounded durations of real nodes. `boot` is that of a cloud instance.
    pub const REAL: Self = Self {
        boot: Duration::from_secs(25),
        retry: Duration::from_secs(3),
        kubelet: Duration::from_secs(5),
        etcd: Duration::from_secs(2),
        health: Duration::from_secs(3),
        learner: Duration::from_secs(15),
        api_server: Duration::from_secs(15),
        controllers: Duration::from_secs(1),
        static_pod: Duration::from_secs(10),
        crash: Duration::from_secs(20),
        image_pull: Duration::from_secs(130),
        pull: Duration::from_secs(15),
        register: Duration::from_secs(10),
        ready: Duration::from_secs(20),
        stop_pod: Duration::from_secs(5),
        settle: Duration::from_mins(1),
        down: Duration::from_secs(5),
        unreachable: Duration::from_secs(45),
    };

    /// Multiplies all durations.
    #[must_use]
    pub fn scaled(self, factor: f64) -> Self {
        let times = |duration: Duration| duration.mul_f64(factor);
        Self {
            boot: times(self.boot),
            retry: times(self.retry),
            kubelet: times(self.kubelet),
            etcd: times(self.etcd),
            health: times(self.health),
            learner: times(self.learner),
            api_server: times(self.api_server),
            controllers: times(self.controllers),
            static_pod: times(self.static_pod),
            crash: times(self.crash),
            image_pull: times(self.image_pull),
            pull: times(self.pull),
            register: times(self.register),
            ready: times(self.ready),
            stop_pod: times(self.stop_pod),
            settle: times(self.settle),
            down: times(self.down),
            unreachable: times(self.unreachable),
        }
    }
}

impl Default for Timing {
    /// For tests: a boot takes 50 ms.
    fn default() -> Self {
        Self::REAL.scaled(0.002)
    }
}
