//! Jobs and CronJobs.

use super::field::Field;
use super::formats::Format;
use super::{metadata, pods, schedule};

/// The folders of the time zone database.
const AREAS: [&str; 16] = [
    "Africa",
    "America",
    "Antarctica",
    "Arctic",
    "Asia",
    "Atlantic",
    "Australia",
    "Brazil",
    "Canada",
    "Chile",
    "Etc",
    "Europe",
    "Indian",
    "Mexico",
    "Pacific",
    "US",
];

/// Its other names, besides those that start with `GMT`.
const OTHER_ZONES: [&str; 41] = [
    "CET",
    "CST6CDT",
    "Cuba",
    "EET",
    "EST",
    "EST5EDT",
    "Egypt",
    "Eire",
    "Factory",
    "GB",
    "GB-Eire",
    "Greenwich",
    "HST",
    "Hongkong",
    "Iceland",
    "Iran",
    "Israel",
    "Jamaica",
    "Japan",
    "Kwajalein",
    "Libya",
    "MET",
    "MST",
    "MST7MDT",
    "NZ",
    "NZ-CHAT",
    "Navajo",
    "PRC",
    "PST8PDT",
    "Poland",
    "Portugal",
    "ROC",
    "ROK",
    "Singapore",
    "Turkey",
    "UCT",
    "UTC",
    "Universal",
    "W-SU",
    "WET",
    "Zulu",
];

pub(super) fn job(job: &Field<'_>) {
    let spec = job.get("spec");
    let is_manual = spec.get("manualSelector");
    let selector = spec.get("selector");
    metadata::selector(&selector);
    if is_manual.is_true() {
        selector.require_with(&is_manual, "with `manualSelector`");
        metadata::selects_template(&spec);
    } else {
        // The name becomes the value of a label.
        let name = job.get("metadata.name");
        name.refuse_if(name.text().len() > 63, "must have at most 63 characters");
        let is_generated = |(key, value): &(&str, Field<'_>)| {
            matches!(*key, "job-name" | "batch.kubernetes.io/job-name") && value.value == name.value
        };
        if !selector
            .get("matchLabels")
            .entries()
            .iter()
            .all(is_generated)
        {
            selector.forbid_with(&is_manual, "without `manualSelector`");
        }
    }
    job_spec(&spec);
}

pub(super) fn cron_job(cron_job: &Field<'_>) {
    let name = cron_job.get("metadata.name");
    name.refuse_if(name.text().len() > 52, "must have at most 52 characters");
    cron_job.get("spec").require();
    let spec = cron_job.get("spec");
    spec.not_negative(&[
        "startingDeadlineSeconds",
        "successfulJobsHistoryLimit",
        "failedJobsHistoryLimit",
    ]);
    if let Some(schedule) = spec.find("schedule")
        && let Err(message) = schedule::check(schedule.text())
    {
        schedule.refuse(&message);
    }
    let zone = spec.get("timeZone");
    zone.refuse_if(
        zone.value
            .as_str()
            .is_some_and(|zone| !may_be_time_zone(zone)),
        "must be a name from the time zone database, such as `Europe/Berlin` or `Etc/UTC`",
    );
    if let Some(template) = spec.find("jobTemplate") {
        let job = template.get("spec");
        job.get("selector")
            .forbid_with(&cron_job.get("kind"), "in a CronJob");
        let is_manual = job.get("manualSelector");
        is_manual.refuse_if(is_manual.is_true(), "must not be true in a CronJob");
        job_spec(&job);
    }
}

/// The cities are not checked, as they change with the database.
fn may_be_time_zone(name: &str) -> bool {
    match name.split_once('/') {
        Some((area, city)) => {
            AREAS.contains(&area)
                && city.starts_with(|c: char| c.is_ascii_uppercase())
                && city
                    .chars()
                    .all(|c| c.is_ascii_alphanumeric() || "/_+-".contains(c))
        }
        None => OTHER_ZONES.contains(&name) || matches!(name, "GMT" | "GMT0" | "GMT+0" | "GMT-0"),
    }
}

fn job_spec(spec: &Field<'_>) {
    spec.require();
    let Some(template) = spec.find("template") else {
        return;
    };
    spec.not_negative(&[
        "parallelism",
        "completions",
        "activeDeadlineSeconds",
        "backoffLimit",
        "ttlSecondsAfterFinished",
        "backoffLimitPerIndex",
        "maxFailedIndexes",
    ]);
    let manager = spec.get("managedBy");
    let domain = manager.text().split_once('/').map(|(domain, _)| domain);
    manager.refuse_if(
        manager.value.is_string()
            && !domain.is_some_and(|domain| Format::DnsSubdomain.matches(domain)),
        "must be a path after a domain, such as `example.com/controller`",
    );
    indexes(spec);
    pods::template(&template, &pods::Owner::default());
    if let Some(pod) = template.find("spec") {
        let restart = pod.get("restartPolicy");
        restart.refuse_if(
            restart.text_or("Always") == "Always",
            "must be `OnFailure` or `Never` in a Job",
        );
    }
    if spec.get("podFailurePolicy").is_set() {
        failure_policy(spec);
    }
}

fn indexes(spec: &Field<'_>) {
    let mode = spec.get("completionMode");
    if mode.text_or("NonIndexed") == "NonIndexed" {
        for key in ["backoffLimitPerIndex", "maxFailedIndexes", "successPolicy"] {
            spec.get(key)
                .forbid_with(&mode, "unless `completionMode` is `Indexed`");
        }
        return;
    }
    let completions = spec.get("completions");
    // If neither `completions` nor `parallelism` is set, both default to 1.
    if spec.get("parallelism").is_set() {
        completions.require_with(&mode, "if `completionMode` is `Indexed`");
    }
    spec.get("parallelism").within(0..=100_000);
    if let Some(failures) = spec.find("maxFailedIndexes") {
        spec.get("backoffLimitPerIndex")
            .require_with(&failures, "with `maxFailedIndexes`");
        failures.refuse_if(
            failures
                .integer()
                .zip(completions.integer())
                .is_some_and(|(failures, all)| failures > all),
            "must be at most `completions`",
        );
    }
    for rule in spec.each("successPolicy.rules") {
        rule.at_least_one_of(&["succeededIndexes", "succeededCount"]);
        rule.get("succeededCount")
            .within(0..=completions.integer().unwrap_or(i64::MAX));
    }
}

fn failure_policy(spec: &Field<'_>) {
    let policy = spec.get("podFailurePolicy");
    for (path, allowed) in [
        ("template.spec.restartPolicy", "Never"),
        ("podReplacementPolicy", "Failed"),
    ] {
        let field = spec.get(path);
        field.refuse_if(
            field.text_or(allowed) != allowed,
            &format!("must be `{allowed}` with `podFailurePolicy`"),
        );
    }
    let containers = pods::all_containers(&spec.get("template.spec"));
    let names: Vec<Field<'_>> = containers
        .iter()
        .map(|container| container.get("name"))
        .collect();
    for rule in policy.each("rules") {
        rule.exactly_one_of(&["onExitCodes", "onPodConditions"]);
        if rule.get("action").is("FailIndex") {
            spec.get("backoffLimitPerIndex")
                .require_with(&rule.get("action"), "with `FailIndex`");
        }
        for pattern in rule.each("onPodConditions") {
            pattern.get("type").format(Format::QualifiedName);
            pattern.get("status").one_of(&["True", "False", "Unknown"]);
        }
        let codes = rule.get("onExitCodes");
        pods::refers_to(
            &codes.get("containerName"),
            &names,
            "a container of the pod",
        );
        let values = codes.get("values");
        let numbers: Vec<i64> = values.items().iter().filter_map(Field::integer).collect();
        values.refuse_if(!numbers.is_sorted(), "must be in ascending order");
        values.refuse_if(
            codes.get("operator").is("In") && numbers.contains(&0),
            "must not contain 0 with `In`",
        );
    }
}
