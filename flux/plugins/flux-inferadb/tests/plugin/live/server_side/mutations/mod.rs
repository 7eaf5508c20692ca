//! Compares `validate` and `diff` with a real API server, on mutations of valid objects. The server
//! gets each in a dry run of server-side apply: as a new object, and as an update of the valid one.

mod generate;
mod openapi;
mod predictions;
mod recording;

use std::fmt;

use crate::helm::capabilities::all_apis;
use predictions::{findings, is_renamed, predict};
use recording::{recording, seeds, unusual};

/// The quick tests use every `SAMPLE`th mutation.
const SAMPLE: usize = 13;

#[test]
#[ignore = "needs etcd, kube-apiserver, kubectl, kustomize, schemas"]
fn predicts_what_the_server_refuses_in_a_sample() {
    compare(SAMPLE);
}

#[test]
#[ignore = "slow, needs etcd, kube-apiserver, kubectl, kustomize, schemas"]
fn predicts_what_the_server_refuses() {
    compare(1);
}

#[test]
#[ignore = "needs etcd, kube-apiserver, kubectl, kustomize, schemas"]
fn reports_no_unusual_object_that_the_server_accepts() {
    let mut problems = recording(SAMPLE)["unusual"].as_array().unwrap().clone();
    problems.extend(findings(&unusual()));
    assert!(problems.is_empty(), "{:#}", serde_json::json!(problems));
}

#[test]
#[ignore = "needs etcd, kube-apiserver, kubectl"]
fn the_table_of_fields_is_that_of_the_server() {
    let recording = recording(SAMPLE);
    let expected = recording["fields"].as_str().unwrap();
    test_support::generated::assert_up_to_date(
        "flux/plugins/go-compat/src/built_in/fields.txt",
        expected,
    );
}

#[test]
#[ignore = "needs etcd, kube-apiserver, kubectl, kustomize, helm"]
fn charts_see_the_kinds_that_the_server_serves() {
    let mut seen = all_apis();
    let is_kind = |api: &str| api.contains(char::is_uppercase);
    let has_kinds = |version: &String| {
        seen.iter()
            .any(|api| api.starts_with(&format!("{version}/")))
    };
    assert!(
        seen.iter().all(|api| is_kind(api) || has_kinds(api)),
        "{seen:?}"
    );
    seen.retain(|api| is_kind(api) && !api.contains("fluxcd.io"));
    assert_eq!(recording(SAMPLE)["kinds"], serde_json::json!(seen));
}

fn compare(step: usize) {
    let seeds = seeds();
    let recording = recording(step);
    let mutations = recording["mutations"].as_array().unwrap();
    // Wrong types and unknown fields are easy to find, so they have their own score.
    let [mut mistyped, mut creations, mut updates] = [Score::default(); 3];
    let mut wrong = Vec::new();
    let mut unbuildable = 0;
    let mut only_existing = 0;
    for (mutation, prediction) in mutations.iter().zip(predict(&seeds, mutations)) {
        if prediction.is_unbuildable {
            unbuildable += 1;
            continue;
        }
        let mut requests = vec![("creation", &prediction.finding, &mut creations)];
        let either = prediction.finding.clone().or(prediction.rejection);
        if mutation["creation"].is_string() && mutation["update"].is_null() {
            // The finding is true, but the server tolerates it in an object that exists.
            only_existing += 1;
        } else if !is_renamed(&seeds, mutation) {
            requests.push(("update", &either, &mut updates));
        }
        for (request, report, score) in requests {
            let change = format!("{request} of {}", mutation["change"].as_str().unwrap());
            let error = mutation[request].as_str();
            match (error, report) {
                (Some(error), None) => println!("missed: {change}: {error:?}"),
                (None, Some(report)) => wrong.push(format!("accepted: {change}: {report}")),
                _ => {}
            }
            let score = if mutation["isMistyped"] == true {
                &mut mistyped
            } else {
                score
            };
            score.requests += 1;
            score.refused += usize::from(error.is_some());
            score.reported += usize::from(error.is_some() && report.is_some());
        }
    }
    println!(
        "{} mutations of {} objects. Kustomize refuses {unbuildable}. The server refuses \
         {only_existing} only as a creation.\ncreations: {creations}\nupdates: {updates}\nwrong \
         types and unknown fields: {mistyped}",
        mutations.len(),
        seeds.len()
    );
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    for score in [mistyped, creations, updates] {
        assert!(
            score.refused > 50 && score.reported * 100 >= score.refused * 95,
            "{score}"
        );
    }
}

#[derive(Clone, Copy, Default)]
struct Score {
    requests: usize,
    refused: usize,
    /// Of the refused ones.
    reported: usize,
}

impl fmt::Display for Score {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            out,
            "{} requests, {} refused, {} of these reported",
            self.requests, self.refused, self.reported
        )
    }
}
