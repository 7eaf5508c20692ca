//! Entries of `accept_*` whose apply is over.

use std::collections::BTreeSet;

use tf_provider::{Diagnostic, Diagnostics, Set, Value, path};

use super::context::Context;
use crate::cluster::execute::refusals::bullets;
use crate::cluster::model::ClusterModel;
use crate::values::string_set;

/// Returns each entry of the attributes that accept a loss once, as `ATTRIBUTE: ENTRY`.
fn entries(model: &ClusterModel) -> BTreeSet<String> {
    let mut lists: Vec<(String, &Value<Set<String>>)> = vec![
        ("accept_image_loss".to_owned(), &model.accept_image_loss),
        ("accept_volume_loss".to_owned(), &model.accept_volume_loss),
    ];
    for block in model.machine_blocks() {
        let node = block.node.unwrap_or_default();
        let machine = block.machine;
        lists.extend([
            (
                format!("{node}.accept_disk_loss"),
                &machine.accept_disk_loss,
            ),
            (
                format!("{node}.accept_image_loss"),
                &machine.accept_image_loss,
            ),
        ]);
    }
    let of_list = |(name, list): (String, &Value<Set<String>>)| {
        let entries = string_set(list).into_iter().flatten();
        entries.map(move |entry| format!("{name}: {entry}"))
    };
    lists.into_iter().flat_map(of_list).collect()
}

/// Warns about the entries that no longer count. Refuses a new machine under a name that was given
/// up, because a later removal would then skip its reset without anybody having asked for that.
pub(super) fn check(context: Context<'_>, errors: &mut Diagnostics) {
    let Context {
        cx, prior, plan, ..
    } = context;
    let spent = &entries(plan) & &prior.map_or_default(entries);
    if !spent.is_empty() {
        cx.warn(
            Diagnostic::warning("Entries that accept a loss no longer count").detail(format!(
                "An entry counts only in the apply that adds it. Remove these:\n{}\n\nTo accept \
                 the same loss again, apply the removal first.",
                bullets(spent)
            )),
        );
    }
    let listed = |model: &ClusterModel| -> BTreeSet<String> {
        let blocks = model.machine_blocks().into_iter();
        blocks.filter_map(|block| block.node).collect()
    };
    let added = &listed(plan) - &prior.map_or_default(listed);
    for node in added.intersection(&plan.given_up_nodes()) {
        errors.push(
            Diagnostic::error(format!("The new node `{node}` is already given up"))
                .detail(
                    "The entry was for an earlier machine. Remove it from `accept_unreachable`.",
                )
                .at(path!("metal", "accept_unreachable")),
        );
    }
}
