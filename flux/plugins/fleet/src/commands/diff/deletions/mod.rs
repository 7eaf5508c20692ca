//! Predicts what Flux deletes, and which data goes with it.
//!
//! Flux deletes an object that is no longer applied (`pruning`), the objects of a Helm release that
//! it installs again (`reinstalls`) or gives another chart (`takeovers`), and an object whose update is rejected, with `force`. A
//! deleted object takes others with it (`contents`).

mod contents;
mod data;
mod pruning;
mod reinstalls;
mod takeovers;

use std::collections::BTreeMap;

use super::changes::ChangeKind;
use super::rejections::{Refusal, Rejection};
use super::side::{AppliedObject, Key, Side};
pub(super) use data::DataKinds;
use data::{DataLoss, is_retained};
use pruning::{Fate, fate};

/// What happens to an object.
pub(super) struct Verdict {
    pub(super) kind: ChangeKind,
    /// Contains no values, which may be secret.
    pub(super) cause: Option<String>,
}

pub(super) type Verdicts = BTreeMap<Key, Verdict>;

impl From<ChangeKind> for Verdict {
    fn from(kind: ChangeKind) -> Self {
        Verdict { kind, cause: None }
    }
}

pub(super) struct Deletions<'c> {
    pub(super) before: &'c Side<'c>,
    pub(super) after: &'c Side<'c>,
    pub(super) data: &'c DataKinds,
}

impl Deletions<'_> {
    /// For an object that is no longer applied.
    pub(super) fn of_removal(&self, old: AppliedObject<'_>) -> Verdict {
        Verdict::from(match fate(old, self.before, self.after) {
            Fate::Deleted if is_retained(old.object, self.before, self.after) => {
                return Verdict {
                    kind: ChangeKind::DeletedAtRisk,
                    cause: Some(
                        "the policy Retain keeps the data, but it is no longer in use".to_owned(),
                    ),
                };
            }
            Fate::Deleted => self.deletion(old, ChangeKind::Deleted),
            Fate::Orphaned => ChangeKind::Orphaned,
            Fate::OrphanedWithApplier => ChangeKind::OrphanedWithApplier,
        })
    }

    /// For an object that has another applier now. Flux labels an object with its Kustomization,
    /// and a Kustomization only prunes objects with its own label. So the object survives if the
    /// new one applies it first.
    pub(super) fn of_move(&self, old: AppliedObject<'_>, new: AppliedObject<'_>) -> Verdict {
        let from = old.applier.id();
        let loss = self.loss(old);
        Verdict::from(match fate(old, self.before, self.after) {
            Fate::OrphanedWithApplier => ChangeKind::Conflicting(from),
            Fate::Deleted
                if reinstalls::is_same_release(old.applier, new.applier)
                    && !self.after.appliers.contains_key(&from) =>
            {
                return self.recreation(old, format!("deleting {from} uninstalls the release"));
            }
            Fate::Deleted if loss != DataLoss::None => {
                match pruning::reconciled_first(old.applier, new.applier, self.after) {
                    Some(first) if first != from => ChangeKind::Moved(from),
                    Some(_) if loss == DataLoss::Certain => ChangeKind::MovedWithDataLoss(from),
                    Some(_) => ChangeKind::MovedAfterDeletion(from),
                    None => ChangeKind::MovedAtRisk(from),
                }
            }
            _ => ChangeKind::Moved(from),
        })
    }

    /// For an object whose update the API server rejects.
    pub(super) fn of_rejection(
        &self,
        old: AppliedObject<'_>,
        new: AppliedObject<'_>,
        Rejection { reason, refusal }: &Rejection,
    ) -> Verdict {
        match refusal {
            Refusal::InvalidObject if is_forced(old, new) => {
                let cause =
                    format!("{reason}, so force deletes the object and cannot create it again");
                return Verdict {
                    kind: self.deletion(old, ChangeKind::Deleted),
                    cause: Some(cause),
                };
            }
            Refusal::InvalidUpdate if is_forced(old, new) => {
                let cause = format!("{reason}, so force deletes the object and creates it again");
                return self.recreation(old, cause);
            }
            _ => {}
        }
        let consequence = if new.applier.is_release() {
            "the upgrade fails"
        } else {
            "Flux stops applying its other objects too"
        };
        Verdict {
            kind: ChangeKind::Rejected,
            cause: Some(format!("{reason}, so {consequence}")),
        }
    }

    /// For an update that the API server accepts. Returns nothing if it deletes nothing.
    pub(super) fn of_update(
        &self,
        old: AppliedObject<'_>,
        new: AppliedObject<'_>,
    ) -> Option<Verdict> {
        if new.object.is_helm_release() {
            let cause =
                reinstalls::changed_target((self.before, old.object), (self.after, new.object))?;
            let cause = format!("Flux uninstalls the release, because its {cause} changes");
            return Some(Verdict {
                kind: ChangeKind::Reinstalled,
                cause: Some(cause),
            });
        }
        if new.applier.is_release()
            && old.object != new.object
            && reinstalls::is_replaced_hook(new.object, "upgrade")
        {
            return Some(
                self.recreation(old, "Helm replaces this hook in each upgrade".to_owned()),
            );
        }
        // Only the operator's webhook knows which updates are invalid.
        if new.object.is("postgresql.cnpg.io", "Cluster")
            && old.object != new.object
            && is_forced(old, new)
        {
            let cause = "force deletes the object if its operator refuses the update";
            return Some(Verdict {
                kind: ChangeKind::DeletedAtRisk,
                cause: Some(cause.to_owned()),
            });
        }
        data::loses_claims(old.object, new.object).then(|| Verdict {
            kind: ChangeKind::ScaledDownWithDataLoss,
            cause: Some(
                "whenScaled is Delete, so Kubernetes deletes the claims of the removed pods"
                    .to_owned(),
            ),
        })
    }

    /// Adds what follows from other verdicts.
    pub(super) fn add_consequences(&self, verdicts: &mut Verdicts) {
        let rejected = verdicts
            .iter()
            .filter(|(_, verdict)| verdict.kind == ChangeKind::Rejected);
        let appliers = rejected.filter_map(|(key, _)| Some(self.after.objects.get(key)?.applier));
        let releases = appliers.filter(|applier| reinstalls::uninstalls_after_failure(applier));
        for key in releases
            .map(|release| self.after.key_of(release))
            .collect::<Vec<_>>()
        {
            let cause =
                "the API server rejects the upgrade, and the remediation strategy is uninstall"
                    .to_owned();
            verdicts.insert(
                key,
                Verdict {
                    kind: ChangeKind::Reinstalled,
                    cause: Some(cause),
                },
            );
        }
        takeovers::add(self, verdicts);
        contents::add(self, verdicts);
    }

    fn loss(&self, old: AppliedObject<'_>) -> DataLoss {
        if is_retained(old.object, self.before, self.after) {
            return DataLoss::Possible;
        }
        self.data.loss(old.object)
    }

    fn recreation(&self, old: AppliedObject<'_>, cause: String) -> Verdict {
        Verdict {
            kind: self.deletion(old, ChangeKind::Recreated),
            cause: Some(cause),
        }
    }

    fn deletion(&self, old: AppliedObject<'_>, without_data: ChangeKind) -> ChangeKind {
        match self.loss(old) {
            DataLoss::Certain => ChangeKind::DeletedWithData,
            DataLoss::Possible => ChangeKind::DeletedAtRisk,
            DataLoss::None => without_data,
        }
    }
}

/// Whether an object is deleted and created again if its update is rejected (`shouldForceApply` in
/// `fluxcd/pkg/ssa`). The setting of the existing object counts too, and disabling pruning does not
/// prevent it. Helm's `force` only replaces, which is rejected in the same way.
fn is_forced(old: AppliedObject<'_>, new: AppliedObject<'_>) -> bool {
    const OPERATOR: &str = "fluxcd.controlplane.io/force";
    let is_enabled =
        |value: Option<&str>| value.is_some_and(|value| value.eq_ignore_ascii_case("enabled"));
    let objects = [old.object, new.object];
    if new.applier.is_resource_set() {
        is_enabled(new.applier.object.annotation(OPERATOR))
            || objects.iter().any(|object| {
                is_enabled(object.annotation(OPERATOR)) || is_enabled(object.label(OPERATOR))
            })
    } else {
        !new.applier.is_release()
            && (new.applier.spec()["force"] == true
                || objects
                    .iter()
                    .any(|object| object.has_flux_setting("force", "enabled")))
    }
}
