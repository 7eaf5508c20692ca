//! Shows a report in a terminal or a pull request.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use inferadb_environment::KeyChange;
use inferadb_environment::settings::Change;
use inferadb_terminal::error::Result;
use inferadb_terminal::output::escape_lines;

use super::report::{Cost, Format, NodeChange, ObjectChanges, Preview, distinct};
use super::resources::RootChanges;
use crate::clients::terraform::Rollout;
use crate::output::to_json;

/// GitHub allows 65,536 characters in a comment.
const MAX_COMMENT: usize = 65_000;

pub(crate) fn render(preview: &Preview, format: Format) -> Result<String> {
    Ok(match format {
        Format::Text => escape_lines(&text(preview)),
        Format::Markdown => shorten(escape_lines(&markdown(preview))),
        Format::Json => to_json(preview)?,
    })
}

fn text(preview: &Preview) -> String {
    let mut text = format!("{}\n\n{}", title(preview), overview(preview));
    if let Some(objects) = objects(preview) {
        let _ = write!(
            text,
            "\nFlux' objects, compared with {}:\n{objects}",
            preview.base
        );
    }
    text.extend(cost(preview).map(|cost| format!("\n{cost}\n")));
    // `apply` asks its question right below, and the objects above can take many screens.
    let objects = preview.flux.iter().flat_map(ObjectChanges::objects_at_risk);
    let at_risk = Vec::from_iter(objects.collect::<BTreeSet<_>>());
    if !at_risk.is_empty() {
        let _ = writeln!(
            text,
            "\n! This plan may lose the data of {}.",
            at_risk.join(", ")
        );
    }
    text
}

fn markdown(preview: &Preview) -> String {
    let mut text = format!("## {}\n\n", title(preview));
    text.extend(cost(preview).map(|cost| format!("{}\n\n", cost.replace('$', "\\$"))));
    // Unlike a fenced block, an indented one cannot be ended by a value in it.
    for line in overview(preview).lines() {
        let _ = writeln!(text, "    {line}");
    }
    text.extend(objects(preview).map(|objects| format!("\n{objects}")));
    text
}

fn shorten(comment: String) -> String {
    if comment.len() <= MAX_COMMENT {
        return comment;
    }
    let (start, _) = comment.split_at(comment.floor_char_boundary(MAX_COMMENT));
    format!(
        "**The end of this plan is cut off.** Run `flux inferadb plan` to read it.\n\n{start}\n"
    )
}

fn title(preview: &Preview) -> String {
    let verdict = match (preview.has_changes(), preview.is_offline) {
        (true, false) => "Plan",
        (true, true) => "Offline plan",
        (false, false) => "No changes",
        (false, true) => "No changed keys or objects",
    };
    format!("{verdict} for {}", preview.environment)
}

fn objects(preview: &Preview) -> Option<&str> {
    let flux = preview
        .flux
        .as_ref()
        .filter(|flux| flux.changed || flux.fails)?;
    Some(&flux.rendered)
}

fn overview(preview: &Preview) -> String {
    let mut text = key_section(
        "With the merge, in all regions at once",
        &distinct(&preview.at_merge),
    );
    text += &key_section("With `apply`, one region at a time", &preview.keys());
    text.extend(
        preview
            .account
            .iter()
            .map(|account| section("account", &root_lines(account))),
    );
    for region in &preview.regions {
        let mut lines = Vec::from_iter(region.nodes.as_ref().map(nodes));
        match &region.terraform {
            Some(changes) => lines.extend(root_lines(changes)),
            None if preview.is_offline => {}
            None => {
                lines.push("create everything, after the new DNS zone".to_owned());
            }
        }
        if region.has_commit {
            lines.push("commit the new values for Flux".to_owned());
        }
        let role = if region.is_standby {
            "standby"
        } else {
            "active"
        };
        if !(preview.is_offline && lines.is_empty()) {
            text += &section(&format!("{} ({role})", region.cluster), &lines);
        }
    }
    text.extend(preview.notes.iter().map(|note| format!("! {note}\n")));
    if preview.is_offline {
        let _ = writeln!(
            text,
            "! Not compared: the cloud's resources, Talos' patches, and which nodes reboot or are \
             replaced. `flux inferadb plan {}` shows them, with credentials.",
            preview.environment
        );
    }
    text
}

fn key_section(heading: &str, changes: &[&KeyChange]) -> String {
    let line = |change: &&KeyChange| match change.declaration() {
        Some(Change::Upwards(_)) => format!("{change} (cannot be undone)"),
        Some(steps) if change.has_steps() => format!("{change} ({steps})"),
        _ => change.to_string(),
    };
    let lines: Vec<String> = changes.iter().map(line).collect();
    if lines.is_empty() {
        String::new()
    } else {
        section(&format!("{heading}:"), &lines) + "\n"
    }
}

fn nodes(change: &NodeChange) -> String {
    let [before, after] = [change.before, change.after].map(|[min, max]| {
        if min == max {
            min.to_string()
        } else {
            format!("{min} to {max}")
        }
    });
    format!("nodes: {before} → {after}")
}

fn root_lines(changes: &RootChanges) -> Vec<String> {
    // The provider also lists its steps in a warning, for those who run Terraform themselves.
    let steps = changes.rollout().map_or_default(Rollout::lines);
    let repeats_steps = |warning: &str| {
        warning.split_once('\n').is_some_and(|(_, detail)| {
            detail
                .lines()
                .all(|line| steps.iter().any(|step| step.contains(line.trim())))
        })
    };
    let warnings = changes
        .warnings
        .iter()
        .filter(|warning| !repeats_steps(warning));
    let warnings = warnings.map(|warning| format!("! {}", warning.replace('\n', "\n    ")));
    changes.lines().into_iter().chain(warnings).collect()
}

fn section(heading: &str, lines: &[String]) -> String {
    if lines.is_empty() {
        format!("{heading}: no resource changes\n")
    } else {
        format!("{heading}\n  {}\n", lines.join("\n  "))
    }
}

fn cost(preview: &Preview) -> Option<String> {
    let &Cost { before, after } = preview.monthly_cost.as_ref()?;
    let comparison = match before.map(|before| (after - before).round()) {
        Some(change) if change > 0.0 => format!(": ${change} more than what is deployed"),
        Some(change) if change < 0.0 => format!(": ${} less than what is deployed", -change),
        Some(_) => ", like what is deployed".to_owned(),
        None => String::new(),
    };
    Some(format!(
        "At list prices, {} costs about ${after:.0} a month{comparison}.",
        preview.environment
    ))
}

/// The budget only fits the sizes for which `init` has proposed it.
pub(crate) fn budget_warning(environment: &str, total: f64, limit: f64) -> Option<String> {
    (total > limit * 0.8).then(|| {
        format!(
            "The budget of ${limit} alerts at 80%. Raise `monthly_limit` in \
             `environments/{environment}.yaml` above {}.",
            (total * 1.25).ceil()
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn warns_if_the_expected_costs_would_trigger_the_budget() {
        assert_eq!(budget_warning("staging", 879.0, 1100.0), None);
        assert!(
            budget_warning("staging", 900.0, 1100.0)
                .unwrap()
                .contains("above 1125.")
        );
    }

    #[test]
    fn a_long_comment_fits_and_says_that_it_is_incomplete() {
        let comment = shorten("→".repeat(MAX_COMMENT));
        assert!(comment.len() < 65_536 && comment.starts_with("**The end"));
    }
}
