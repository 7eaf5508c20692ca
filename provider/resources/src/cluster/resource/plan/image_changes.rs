//! Names what the nodes of a cloud lose with their next image. `machine_effects` asks listed
//! machines themselves.

use std::collections::BTreeSet;

use talos::image_factory::{self, Addition, ImageFactory};
use tf_provider::{Diagnostic, Diagnostics, path};

use super::context::Context;
use crate::cluster::execute::image_loss::{additions, official_additions};
use crate::cluster::execute::refusals::bullets;
use crate::cluster::model::ClusterModel;
use crate::cluster::spec::cluster::Spec;
use crate::cluster::spec::extensions::Schematic;
use crate::cluster::spec::installation::Installation;
use crate::values::string_set;

/// Refuses a change of the configuration that takes a part of their image from nodes, unless the
/// user has named that part. Warns about all other losses, such as those of reverted drift.
pub(super) async fn check(context: Context<'_>, errors: &mut Diagnostics) {
    let Context { cx, plan, .. } = context;
    if plan.lists_machines() && !plan.accept_image_loss.is_null() {
        errors.push(
            Diagnostic::error("Each listed machine accepts its own losses")
                .detail("Move `accept_image_loss` to the blocks `machine`.")
                .at(path!("accept_image_loss")),
        );
    }
    let (Some(prior), Some(image_factory), false) = (
        context.prior,
        cx.provider_data.image_factory_if_known(),
        plan.lists_machines(),
    ) else {
        return;
    };
    let (Some(before), Some(after)) = (Spec::parse(prior), Spec::parse(plan)) else {
        return;
    };
    let accepted = after.accepted_image_loss(Some(&before));
    let kept_pools = plan
        .pools()
        .filter(|(_, name, _)| prior.pool(name).is_some());
    let pools = kept_pools.map(|(index, name, _)| (name, path!("worker_pool", [index])));
    let control_plane = std::iter::once(("", path!("control_plane")));
    let blocks: Vec<_> = control_plane.chain(pools).collect();
    for (pool, block) in blocks {
        let change = ImageChange {
            before: before.installation_of(pool),
            after: after.installation_of(pool),
            reported: reported_schematics(prior, pool),
            image_factory,
        };
        let Losses {
            configured,
            all,
            doubt,
        } = change.losses(&after).await;
        let refused = &(&configured - &accepted) - &removed_by_name(prior, plan, pool);
        let nodes = match pool {
            "" => "The control plane".to_owned(),
            name => format!("Pool `{name}`"),
        };
        if !refused.is_empty() {
            errors.push(
                Diagnostic::error(format!("{nodes} would lose a part of its image"))
                    .detail(format!(
                        "Its next image is not known to have these:\n{}\n\nNo node was changed.{doubt}\n\n\
                         `extensions` and `schematic_id` of a pool replace those of the cluster. \
                         To keep the parts, list the extensions there too, or set a `schematic_id` \
                         that has all parts. To give them up, add them to the cluster's \
                         `accept_image_loss` in the same apply.",
                        bullets(refused)
                    ))
                    .at(block),
            );
        } else if !all.is_empty() {
            let summary = format!("{nodes} loses a part of its image");
            cx.warn(Diagnostic::warning(summary).detail(bullets(all)).at(block));
        }
    }
}

/// Returns the schematics that the last refresh has found on the nodes of a pool. `None` stands for
/// the official images.
fn reported_schematics<'m>(state: &'m ClusterModel, pool: &str) -> BTreeSet<Option<&'m str>> {
    let nodes = state.nodes.known().into_iter().flatten();
    nodes
        .filter_map(|(_, node)| node.known())
        .filter(|node| node.pool.as_str() == (!pool.is_empty()).then_some(pool))
        .map(|node| node.schematic_id.as_str())
        .collect()
}

/// Returns the extensions whose removal the plan shows in the attribute that a pool had them from.
fn removed_by_name(prior: &ClusterModel, plan: &ClusterModel, pool: &str) -> BTreeSet<String> {
    let own = prior.pool(pool).zip(plan.pool(pool));
    let lists = match own.filter(|(before, _)| !before.image().attributes().is_empty()) {
        Some((before, after)) => [&before.extensions, &after.extensions],
        None => [&prior.extensions, &plan.extensions],
    };
    let [before, after] = lists.map(|list| string_set(list).unwrap_or_default());
    let removed = before.difference(&after);
    removed
        .map(|name| Addition::extension(name).to_string())
        .collect()
}

struct ImageChange<'a> {
    before: &'a Installation,
    after: &'a Installation,
    reported: BTreeSet<Option<&'a str>>,
    image_factory: &'a str,
}

/// Entries in the form of `accept_image_loss`.
#[derive(Default)]
struct Losses {
    /// What the earlier configuration has chosen.
    configured: BTreeSet<String>,
    all: BTreeSet<String>,
    /// A sentence about a schematic that could not be read.
    doubt: String,
}

impl Losses {
    fn note_unreadable(&mut self, error: &image_factory::Error) {
        self.doubt = format!(
            " The provider cannot read a schematic, so the list may be too long: {error}. Check \
             the Image Factory, and plan again."
        );
    }
}

impl ImageChange<'_> {
    async fn losses(&self, spec: &Spec) -> Losses {
        let mut losses = Losses::default();
        // With `image`, each node keeps the schematic that it has booted.
        let keeps_own = |installation: &Installation| installation.schematic == Schematic::Any;
        let chosen = (!keeps_own(self.before)).then(|| self.before.schematic.custom());
        let mut running = self.reported.clone();
        running.extend(chosen);
        running.remove(&self.after.schematic.custom());
        if running.is_empty() || keeps_own(self.after) {
            return losses;
        }
        let kept = additions(spec.cloud(), self.after, self.image_factory).await;
        let kept = kept.unwrap_or_else(|error| {
            losses.note_unreadable(&error);
            BTreeSet::new()
        });
        for schematic in running {
            let parts = match schematic {
                Some(id) => self.parts_of(id).await.unwrap_or_else(|error| {
                    losses.note_unreadable(&error);
                    [Addition::Schematic(id.to_owned())].into()
                }),
                None => official_additions(spec.cloud()),
            };
            let lost: Vec<String> = parts.difference(&kept).map(Addition::to_string).collect();
            if schematic.is_some() && chosen.is_none_or(|chosen| chosen == schematic) {
                losses.configured.extend(lost.clone());
            }
            losses.all.extend(lost);
        }
        losses
    }

    async fn parts_of(&self, id: &str) -> Result<BTreeSet<Addition>, image_factory::Error> {
        let names = &self.before.extensions;
        if self.before.schematic.custom() == Some(id) && !names.is_empty() {
            return Ok(names.iter().map(|name| Addition::extension(name)).collect());
        }
        ImageFactory::new(self.image_factory).additions(id).await
    }
}
