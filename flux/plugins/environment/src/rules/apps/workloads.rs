//! Workloads that are admitted, but then hang, run again, or block a drain.

use inferadb_fleet::checks::{Subject, selects_pods};
use serde_json::Value as Json;

use super::pods::failed;
use super::{App, Obstacle, containers, items};

pub(super) fn obstacles<'c>(app: &App<'c, '_>) -> Vec<Obstacle<'c>> {
    let mut obstacles = Vec::new();
    for (subject, template, start) in app.workloads() {
        let steps = steps_to_use_claims(app, subject, &template["spec"]);
        if !steps.is_empty() {
            let message = format!(
                "the pods cannot use their volume as they are. {}.",
                steps.join(". ")
            );
            obstacles.push((subject, format!("{start}spec"), message));
        }
    }
    for subject in app.objects() {
        let problem = problem(app, subject);
        obstacles.extend(problem.map(|(path, message)| (subject, path.to_owned(), message)));
    }
    obstacles
}

fn problem(app: &App<'_, '_>, subject: Subject<'_>) -> Option<(&'static str, String)> {
    let spec = &subject.object.0["spec"];
    Some(match subject.object.kind() {
        // With a number in `minAvailable`, Kubernetes does not ask the pods' controllers for their size.
        "PodDisruptionBudget"
            if !spec["minAvailable"].is_number() && spec["selector"].is_object() =>
        {
            let mut jobs = app
                .workloads()
                .map(|(it, ..)| it.object)
                .filter(|it| it.kind().ends_with("Job"));
            let job = jobs.find(|job| selects_pods(&spec["selector"], job))?;
            let message = format!(
                "this budget selects the pods of the {} `{}`, so it would block every drain. Select \
                 only the pods of one Deployment or StatefulSet.",
                job.kind(),
                job.name()
            );
            ("spec.selector", message)
        }
        "Job"
            if spec["ttlSecondsAfterFinished"].is_number()
                && subject.applied_by() == app.layer.object =>
        {
            (
                "spec.ttlSecondsAfterFinished",
                "Flux creates a deleted Job again, so this one would run again and again. Remove \
             `ttlSecondsAfterFinished`, or use a CronJob."
                    .to_owned(),
            )
        }
        "HorizontalPodAutoscaler" => {
            let name = spec["scaleTargetRef"]["name"].as_str()?;
            let target = name.strip_suffix("-primary")?;
            if has_canary(app, target) || app.workloads().any(|(it, ..)| it.object.name() == name) {
                return None;
            }
            (
                "spec.scaleTargetRef.name",
                format!("no Canary creates `{name}`. Scale `{target}` instead."),
            )
        }
        _ => return None,
    })
}

fn has_canary(app: &App<'_, '_>, target: &str) -> bool {
    let mut canaries = app.in_namespace("Canary");
    canaries.any(|it| it.object.0["spec"]["targetRef"]["name"] == target)
}

/// A cloud attaches a volume to one node, and a new volume belongs to root.
fn steps_to_use_claims(app: &App<'_, '_>, workload: Subject<'_>, pod: &Json) -> Vec<&'static str> {
    let (name, spec) = (workload.object.name(), &workload.object.0["spec"]);
    let is_mounted = |claim: &Subject<'_>| {
        let mut volumes = items(&pod["volumes"]);
        volumes.any(|it| it["persistentVolumeClaim"]["claimName"] == claim.object.name())
    };
    let is_exclusive = |claim: Subject<'_>| {
        items(&claim.object.0["spec"]["accessModes"])
            .all(|mode| mode == "ReadWriteOnce" || mode == "ReadWriteOncePod")
    };
    let mut claims = app.in_namespace("PersistentVolumeClaim").filter(is_mounted);
    let has_claim = claims.any(is_exclusive);
    let is_shared = has_claim && workload.object.kind() == "Deployment";
    let is_scaled = app
        .autoscaler_of(name)
        .is_some_and(|it| it["maxReplicas"] != 1);
    let is_not_root = |container: &Json| {
        let value = |key: &str| {
            container["securityContext"]
                .get(key)
                .or(pod["securityContext"].get(key))
        };
        value("runAsNonRoot") == Some(&Json::Bool(true))
            || value("runAsUser").and_then(Json::as_u64) > Some(0)
    };
    let strategy = &spec["strategy"];
    let checks = [
        (
            is_shared && (is_scaled || spec["replicas"].as_u64() > Some(1)),
            "Run one pod, without an autoscaler",
        ),
        (
            is_shared
                && strategy["type"] != "Recreate"
                && strategy["rollingUpdate"]["maxSurge"] != 0,
            "Set `strategy.type` to `Recreate`",
        ),
        (is_shared && has_canary(app, name), "Remove the Canary"),
        (
            (has_claim || spec["volumeClaimTemplates"][0].is_object())
                && containers(pod).all(is_not_root)
                && pod["securityContext"]["fsGroup"].is_null(),
            "Set `securityContext.fsGroup`, so that they can write to it",
        ),
    ];
    failed(checks)
}
