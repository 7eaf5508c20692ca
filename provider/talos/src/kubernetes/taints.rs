//! Taints of nodes.

use k8s_openapi::api::core::v1 as corev1;
use kube::{
    Api,
    api::{Patch, PatchParams},
};
use serde_json::json;

use super::{Error, KubernetesClient};
use crate::config::parse_taint;

impl KubernetesClient {
    /// Replaces the taints `previous` of a node with `planned`, and keeps all others. Both have the
    /// form `KEY=VALUE:EFFECT` or `KEY:EFFECT`. Returns a 409 error if someone else changes the
    /// node at the same time, and does nothing if it does not exist.
    pub async fn replace_taints(
        &self,
        name: &str,
        previous: &[String],
        planned: &[String],
    ) -> Result<(), Error> {
        let api: Api<corev1::Node> = self.api_of_all_namespaces();
        let node = match self
            .request(|| format!("get node {name}"), api.get(name))
            .await
        {
            Ok(node) => node,
            Err(error) if error.code() == Some(404) => return Ok(()),
            Err(error) => return Err(error),
        };
        let existing = node.spec.and_then(|spec| spec.taints).unwrap_or_default();
        let taints = merge(&existing, previous, planned);
        if taints == existing {
            return Ok(());
        }
        let patch = Patch::Merge(json!({
            "metadata": { "resourceVersion": node.metadata.resource_version },
            "spec": { "taints": taints },
        }));
        self.request(
            || format!("taint node {name}"),
            api.patch(name, &PatchParams::default(), &patch),
        )
        .await
        .map(drop)
    }
}

fn merge(
    existing: &[corev1::Taint],
    previous: &[String],
    planned: &[String],
) -> Vec<corev1::Taint> {
    let parse = |taint: &String| {
        let (key, value, effect) = parse_taint(taint)?;
        let value = (!value.is_empty()).then(|| value.to_owned());
        Some(corev1::Taint {
            key: key.to_owned(),
            value,
            effect: effect.to_owned(),
            time_added: None,
        })
    };
    let planned: Vec<corev1::Taint> = planned.iter().filter_map(parse).collect();
    let previous: Vec<corev1::Taint> = previous.iter().filter_map(parse).collect();
    // A node has at most one taint for a key and an effect.
    let is_same = |one: &corev1::Taint, other: &corev1::Taint| {
        one.key == other.key && one.effect == other.effect
    };
    let mut taints: Vec<corev1::Taint> = Vec::new();
    for taint in existing {
        if let Some(planned) = planned.iter().find(|planned| is_same(planned, taint)) {
            taints.push(
                if planned.value.as_deref().unwrap_or_default()
                    == taint.value.as_deref().unwrap_or_default()
                {
                    taint.clone()
                } else {
                    planned.clone()
                },
            );
        } else if !previous.iter().any(|previous| is_same(previous, taint)) {
            taints.push(taint.clone());
        }
    }
    for taint in planned {
        if !taints.iter().any(|existing| is_same(existing, &taint)) {
            taints.push(taint);
        }
    }
    taints
}

#[cfg(test)]
mod tests {
    use super::*;

    fn taint(key: &str, value: &str, effect: &str) -> corev1::Taint {
        let value = (!value.is_empty()).then(|| value.to_owned());
        corev1::Taint {
            key: key.to_owned(),
            value,
            effect: effect.to_owned(),
            time_added: None,
        }
    }

    fn texts(taints: &[&str]) -> Vec<String> {
        taints.iter().map(|taint| (*taint).to_owned()).collect()
    }

    #[test]
    fn replaces_own_taints_and_keeps_others() {
        let existing = [
            taint("dedicated", "db", "NoSchedule"),
            taint("node.kubernetes.io/not-ready", "", "NoExecute"),
        ];
        let after = merge(
            &existing,
            &texts(&["dedicated=db:NoSchedule"]),
            &texts(&["gpu:NoSchedule"]),
        );
        assert_eq!(
            after,
            [
                taint("node.kubernetes.io/not-ready", "", "NoExecute"),
                taint("gpu", "", "NoSchedule")
            ]
        );
    }

    #[test]
    fn changes_the_value_of_a_taint_in_place() {
        let existing = [taint("dedicated", "db", "NoSchedule")];
        let after = merge(
            &existing,
            &texts(&["dedicated=db:NoSchedule"]),
            &texts(&["dedicated=web:NoSchedule"]),
        );
        assert_eq!(after, [taint("dedicated", "web", "NoSchedule")]);
    }

    #[test]
    fn a_repetition_changes_nothing() {
        let existing = [taint("dedicated", "web", "NoSchedule")];
        assert_eq!(
            merge(
                &existing,
                &texts(&["dedicated=db:NoSchedule"]),
                &texts(&["dedicated=web:NoSchedule"])
            ),
            existing
        );
    }
}
