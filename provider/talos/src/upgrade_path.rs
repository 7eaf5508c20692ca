//! The steps between two pairs of Talos and Kubernetes versions.
//!
//! Both products are upgraded one minor version at a time, and Talos must support the Kubernetes
//! version after every step.

use std::fmt;

use crate::version::{KubernetesVersion, TalosVersion};

/// An upgrade to the next minor version, or to another release of the same one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// To the wanted version of Talos.
    Talos(TalosVersion),
    /// To any release of this minor version of Talos 1, on the way to a later one.
    TalosMinor(u16),
    /// To the wanted version of Kubernetes.
    Kubernetes(KubernetesVersion),
    /// To any release of this minor version of Kubernetes 1, on the way to a later one.
    KubernetesMinor(u16),
}

impl fmt::Display for Step {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Talos(version) => write!(formatter, "`talos_version = \"{version}\"`"),
            Self::TalosMinor(minor) => write!(
                formatter,
                "`talos_version`: the newest release of v1.{minor}"
            ),
            Self::Kubernetes(version) => write!(formatter, "`kubernetes_version = \"{version}\"`"),
            Self::KubernetesMinor(minor) => write!(
                formatter,
                "`kubernetes_version`: the newest release of 1.{minor}"
            ),
        }
    }
}

/// Returns the steps from one pair of versions to another. Empty if `to` has an older version of
/// Talos or Kubernetes than `from`, or if Talos does not support the Kubernetes version in one of
/// the pairs.
pub fn steps(
    from: (&TalosVersion, &KubernetesVersion),
    to: (&TalosVersion, &KubernetesVersion),
) -> Vec<Step> {
    let is_supported = |(talos, kubernetes): (&TalosVersion, &KubernetesVersion)| {
        talos.check_kubernetes(kubernetes).is_ok()
    };
    if from.0 > to.0 || from.1 > to.1 || !is_supported(from) || !is_supported(to) {
        return Vec::new();
    }
    let mut talos = from.0.minor();
    let mut kubernetes = from.1.minor();
    let mut steps = Vec::new();
    while talos < to.0.minor() || kubernetes < to.1.minor() {
        let (oldest, _) = TalosVersion::kubernetes_minors_of(talos + 1);
        // If the next Talos does not support the current Kubernetes, the current Talos supports the
        // next one.
        if talos < to.0.minor() && kubernetes >= oldest {
            talos += 1;
            steps.push(if talos < to.0.minor() {
                Step::TalosMinor(talos)
            } else {
                Step::Talos(to.0.clone())
            });
        } else {
            kubernetes += 1;
            steps.push(if kubernetes < to.1.minor() {
                Step::KubernetesMinor(kubernetes)
            } else {
                Step::Kubernetes(to.1.clone())
            });
        }
    }
    if from.0 != to.0 && from.0.minor() == to.0.minor() {
        steps.push(Step::Talos(to.0.clone()));
    }
    if from.1 != to.1 && from.1.minor() == to.1.minor() {
        steps.push(Step::Kubernetes(to.1.clone()));
    }
    steps
}

#[cfg(test)]
mod tests {
    use super::*;

    fn between(from: (&str, &str), to: (&str, &str)) -> Vec<String> {
        let talos = |text| TalosVersion::parse(text).unwrap();
        let kubernetes = |text| KubernetesVersion::parse(text).unwrap();
        let steps = steps(
            (&talos(from.0), &kubernetes(from.1)),
            (&talos(to.0), &kubernetes(to.1)),
        );
        steps.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn upgrades_one_minor_version_at_a_time() {
        assert_eq!(
            between(("v1.12.0", "1.35.4"), ("v1.14.1", "1.35.4")),
            [
                "`talos_version`: the newest release of v1.13",
                "`talos_version = \"v1.14.1\"`"
            ]
        );
        assert_eq!(
            between(("v1.13.0", "1.35.4"), ("v1.13.9", "1.35.4")),
            ["`talos_version = \"v1.13.9\"`"]
        );
        assert_eq!(
            between(("v1.13.9", "1.35.4"), ("v1.13.9", "1.35.4")),
            [] as [String; 0]
        );
    }

    #[test]
    fn upgrades_kubernetes_first_if_the_next_talos_does_not_support_it() {
        assert_eq!(
            between(("v1.12.0", "1.30.2"), ("v1.14.1", "1.32.1")),
            [
                "`kubernetes_version`: the newest release of 1.31",
                "`talos_version`: the newest release of v1.13",
                "`kubernetes_version = \"1.32.1\"`",
                "`talos_version = \"v1.14.1\"`",
            ]
        );
    }

    #[test]
    fn talos_supports_kubernetes_after_every_step() {
        for talos in TalosVersion::OLDEST_MINOR..=TalosVersion::NEWEST_MINOR {
            let (oldest, newest) = TalosVersion::kubernetes_minors_of(talos);
            for kubernetes in oldest..=newest {
                let target = TalosVersion::NEWEST_MINOR;
                let last = TalosVersion::kubernetes_minors_of(TalosVersion::NEWEST_MINOR).1;
                let from = (format!("v1.{talos}.0"), format!("1.{kubernetes}.0"));
                let to = (format!("v1.{target}.1"), format!("1.{last}.1"));
                let steps = steps(
                    (
                        &TalosVersion::parse(&from.0).unwrap(),
                        &KubernetesVersion::parse(&from.1).unwrap(),
                    ),
                    (
                        &TalosVersion::parse(&to.0).unwrap(),
                        &KubernetesVersion::parse(&to.1).unwrap(),
                    ),
                );
                let mut talos = talos;
                let mut kubernetes = kubernetes;
                for step in steps {
                    match step {
                        Step::Talos(version) => talos = version.minor(),
                        Step::TalosMinor(minor) => talos = minor,
                        Step::Kubernetes(version) => kubernetes = version.minor(),
                        Step::KubernetesMinor(minor) => kubernetes = minor,
                    }
                    let (oldest, newest) = TalosVersion::kubernetes_minors_of(talos);
                    assert!(
                        (oldest..=newest).contains(&kubernetes),
                        "v1.{talos} with 1.{kubernetes}"
                    );
                }
                assert_eq!((talos, kubernetes), (target, last));
            }
        }
    }
}
