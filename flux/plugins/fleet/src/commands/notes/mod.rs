//! Tells the user what a build has guessed or left out.

mod unknown_variables;

use std::collections::{BTreeMap, BTreeSet};

use inferadb_terminal::output::{count, escape_line, print_note, print_warning};

use crate::builder::{Applier, Cluster};

/// Prints a warning for each guess, and a note about everything that is not rendered or is
/// incomplete. What has the same cause shares a message.
pub(super) fn print_skipped(clusters: &[Cluster]) {
    print_skipped_where(clusters, |_, _| true);
}

/// Like `print_skipped`, but only counts the appliers that are not relevant.
pub(super) fn print_skipped_where(
    clusters: &[Cluster],
    is_relevant: impl Fn(&Cluster, &Applier) -> bool,
) {
    print_guesses(clusters);
    let appliers = clusters
        .iter()
        .flat_map(|cluster| cluster.appliers().map(move |one| (cluster, one)));
    let (relevant, others): (Vec<_>, Vec<_>) = appliers
        .filter(|(_, applier)| applier.is_skipped() || !applier.gaps().is_empty())
        .partition(|(cluster, applier)| is_relevant(cluster, applier));
    print_causes(&relevant);
    unknown_variables::print(&relevant);
    let others: BTreeSet<String> = others.iter().map(|(_, applier)| applier.title()).collect();
    if !others.is_empty() {
        print_note(&format!(
            "not fully rendered, but without changes: {}. For the causes, run `flux inferadb \
             validate`.",
            count(others.len(), "part")
        ));
    }
}

fn print_guesses(clusters: &[Cluster]) {
    let mut guesses: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for cluster in clusters {
        for guess in &cluster.guesses {
            guesses.entry(guess).or_default().push(&cluster.name);
        }
    }
    for (guess, clusters) in guesses {
        print_warning(&escape_line(&format!("{}: {guess}", clusters.join(", "))));
    }
}

fn print_causes(appliers: &[(&Cluster, &Applier)]) {
    let mut notes: Vec<Note<'_>> = Vec::new();
    for (cluster, applier) in appliers {
        let skipped = applier
            .outcome
            .as_ref()
            .err()
            .filter(|_| applier.is_skipped());
        let skipped = skipped.map(|why| ("not rendered", why));
        let gaps = applier
            .gaps()
            .iter()
            .filter(|gap| !gap.is_about_variables());
        for (state, why) in skipped
            .into_iter()
            .chain(gaps.map(|gap| ("not fully rendered", gap)))
        {
            let why = why.to_string();
            let note = match notes
                .iter_mut()
                .find(|note| (note.state, &note.why) == (state, &why))
            {
                Some(note) => note,
                None => notes.push_mut(Note {
                    state,
                    why,
                    clusters: BTreeSet::new(),
                    appliers: BTreeSet::new(),
                }),
            };
            note.clusters.insert(&cluster.name);
            note.appliers.insert(applier.title());
        }
    }
    for Note {
        state,
        why,
        clusters,
        appliers,
    } in notes
    {
        let clusters: Vec<&str> = clusters.into_iter().collect();
        let first = appliers.first().map_or("", String::as_str);
        let who = match appliers.len() {
            0 | 1 => format!("{first} is"),
            count => format!("{first} and {} more are", count - 1),
        };
        print_note(&format!("{}: {who} {state}: {why}", clusters.join(", ")));
    }
}

struct Note<'c> {
    state: &'static str,
    why: String,
    clusters: BTreeSet<&'c str>,
    appliers: BTreeSet<String>,
}
