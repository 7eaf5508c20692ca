//! What the policy `app-scheduling` refuses: the priorities, the nodes and the disks of the platform.

use serde_json::Value as Json;

use super::pods::VOLUMES;
use super::{App, Obstacle, items};

pub(super) fn obstacles<'c>(app: &App<'c, '_>) -> Vec<Obstacle<'c>> {
    let pods = app.workloads().map(|(subject, template, start)| {
        let pod = &template["spec"];
        (subject, format!("{start}spec"), pod, &pod["tolerations"])
    });
    let databases = app
        .objects()
        .filter(|it| it.object.is("postgresql.cnpg.io", "Cluster"));
    let databases = databases.map(|subject| {
        let spec = &subject.object.0["spec"];
        (
            subject,
            "spec".to_owned(),
            spec,
            &spec["affinity"]["tolerations"],
        )
    });
    let mut obstacles = Vec::new();
    for (subject, path, pod, tolerations) in pods.chain(databases).filter(|_| app.is_tenant()) {
        let refusals = [
            (
                !["", "background"].contains(&text(&pod["priorityClassName"])),
                "this priority, with which the app could evict other pods. Remove \
                 `priorityClassName`, or set it to `background`",
            ),
            (
                !text(&pod["nodeName"]).is_empty(),
                "`nodeName`, which ignores the node's taints. Use a `nodeSelector`",
            ),
            (
                items(tolerations).any(is_for_platform),
                "a toleration for the nodes of the control plane or the database. Tolerate only the \
                 key and the value of your own taints",
            ),
            (
                items(&pod["volumes"]).any(names_a_disk),
                "a type of volume with which the app could mount the disk of another app. Use a \
                 PersistentVolumeClaim",
            ),
        ];
        for (_, refusal) in refusals.into_iter().filter(|(applies, _)| *applies) {
            obstacles.push((
                subject,
                path.clone(),
                format!("the cluster refuses {refusal}."),
            ));
        }
    }
    obstacles
}

fn is_for_platform(toleration: &Json) -> bool {
    match text(&toleration["key"]) {
        "" | "node-role.kubernetes.io/control-plane" => true,
        "dedicated" => toleration["operator"] == "Exists" || toleration["value"] == "database",
        _ => false,
    }
}

fn names_a_disk(volume: &Json) -> bool {
    let mut fields = volume.as_object().into_iter().flatten();
    fields.any(|(name, value)| {
        !value.is_null() && name != "name" && !VOLUMES.contains(&name.as_str())
    })
}

fn text(value: &Json) -> &str {
    value.as_str().unwrap_or_default()
}
