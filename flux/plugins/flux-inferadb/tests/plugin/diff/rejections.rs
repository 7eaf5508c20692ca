//! Updates that the API server rejects. The test `immutable_fields` sends the same ones to a real
//! API server.

use serde_json::{Value, json};

use super::{assert_reports, diff_with, fleet};

const POD: &str = "metadata: {labels: {a: b, c: d}}, spec: {containers: [{name: m, image: \
                   'm:1'}], restartPolicy: Always}";
const CLAIM: &str = "accessModes: [ReadWriteOnce], resources: {requests: {storage: 2Gi}}";

pub(crate) const DEFINITION: &str = "
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: disks.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Disk, plural: disks}
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            properties:
              zone: {type: string, default: a, x-kubernetes-validations: [{rule: self == oldSelf, message: zone is immutable}]}
              size: {type: integer, x-kubernetes-validations: [{rule: self >= oldSelf}]}
              tier:
                type: integer
                x-kubernetes-validations: [{rule: '!oldSelf.hasValue() || self >= oldSelf.value()', optionalOldSelf: true}]
              tags:
                type: array
                maxItems: 9
                items: {type: integer}
                x-kubernetes-list-type: set
                x-kubernetes-validations: [{rule: self == oldSelf}]
              parts:
                type: array
                maxItems: 9
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [id]
                items:
                  type: object
                  required: [id]
                  properties: {id: {type: integer}, at: {type: integer, x-kubernetes-validations: [{rule: oldSelf == self}]}}
";

/// A text, its replacement, and whether the API server rejects that.
type Edit = (&'static str, &'static str, bool);

/// Returns API versions and kinds, each with the rest of an object and its edits.
fn table() -> Vec<(&'static str, String, Vec<Edit>)> {
    let workload = format!("selector: {{matchLabels: {{a: b}}}}, template: {{{POD}}}");
    let selector = ("matchLabels: {a: b}", "matchLabels: {c: d}", true);
    let job = format!(
        "completions: 2, template: {{{}}}",
        POD.replace("Always", "Never")
    );
    let image = ("m:1", "m:2", false);
    let new_image = ("m:1", "m:2", true);
    let node = ("restartPolicy", "nodeSelector: {a: b}, restartPolicy");
    let service = "ports: [{port: 80}]";
    vec![
        (
            "apps/v1 Deployment",
            format!("spec: {{{workload}}}"),
            vec![
                selector,
                image,
                (
                    "selector",
                    "strategy: {type: Recreate, rollingUpdate: null}, selector",
                    true,
                ),
            ],
        ),
        (
            "apps/v1 DaemonSet",
            format!("spec: {{{workload}}}"),
            vec![selector, image],
        ),
        (
            "apps/v1 StatefulSet",
            format!(
                "spec: {{serviceName: one, {workload}, volumeClaimTemplates: [{{metadata: \
                 {{name: d}}, spec: {{{CLAIM}}}}}]}}"
            ),
            vec![
                selector,
                image,
                (
                    "serviceName",
                    "updateStrategy: {type: OnDelete}, serviceName",
                    true,
                ),
                ("Name: one", "Name: two", true),
                ("2Gi", "3Gi", true),
                ("2Gi", "2048Mi", false),
                ("accessModes", "volumeMode: Filesystem, accessModes", false),
                (
                    "serviceName",
                    "podManagementPolicy: OrderedReady, serviceName",
                    false,
                ),
                (
                    "serviceName",
                    "podManagementPolicy: Parallel, serviceName",
                    true,
                ),
            ],
        ),
        (
            "batch/v1 Job",
            format!("spec: {{{job}}}"),
            vec![
                new_image,
                ("c: d", "c: e", true),
                (node.0, node.1, true),
                ("completions: 2", "completions: 3", true),
                ("completions", "parallelism: 2, completions", false),
            ],
        ),
        (
            "batch/v1 Job",
            format!("spec: {{suspend: true, {job}}}"),
            vec![new_image, (node.0, node.1, false)],
        ),
        (
            "batch/v1 Job",
            format!(
                "spec: {{{}}}",
                job.replace("name: m", "resources: {limits: {memory: 1Gi}}, name: m")
            ),
            vec![("1Gi", "1024Mi", false), ("1Gi", "1G", true)],
        ),
        (
            "batch/v1 CronJob",
            format!("spec: {{schedule: '@daily', jobTemplate: {{spec: {{{job}}}}}}}"),
            vec![image],
        ),
        (
            "v1 Pod",
            "spec: {containers: [{name: m, image: 'm:1', args: [one]}]}".to_owned(),
            vec![image, ("one", "two", true)],
        ),
        (
            "v1 PersistentVolumeClaim",
            format!("spec: {{storageClassName: slow, {CLAIM}}}"),
            vec![
                ("slow", "fast", true),
                ("Once", "Many", true),
                ("2Gi", "2G", true),
                ("2Gi", "2048Mi", false),
                ("accessModes", "volumeMode: Block, accessModes", true),
            ],
        ),
        (
            "v1 PersistentVolume",
            "spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, nfs: {server: one, \
             path: /a}}"
                .to_owned(),
            vec![("one", "two", true), ("1Gi", "2Gi", false)],
        ),
        (
            "v1 Service",
            format!("spec: {{{service}}}"),
            vec![
                ("ports", "clusterIP: None, ports", true),
                ("80", "81", false),
                ("ports", "type: NodePort, ports", false),
            ],
        ),
        (
            "v1 Service",
            format!("spec: {{clusterIP: None, {service}}}"),
            vec![
                ("None", "10.0.0.9", true),
                ("clusterIP: None, ", "", false),
                ("clusterIP: None", "type: LoadBalancer", true),
            ],
        ),
        (
            "v1 Service",
            format!("spec: {{type: LoadBalancer, {service}}}"),
            vec![("ports", "loadBalancerClass: a.io/b, ports", true)],
        ),
        (
            "v1 Secret",
            "stringData: {a: one}".to_owned(),
            vec![
                ("one", "two", false),
                ("stringData", "type: Opaque, stringData", false),
                ("stringData", "type: a.io/b, stringData", true),
            ],
        ),
        (
            "v1 Secret",
            "immutable: true, stringData: {a: one}".to_owned(),
            vec![("one", "two", true)],
        ),
        (
            "v1 ConfigMap",
            "immutable: true, data: {a: one}".to_owned(),
            vec![("one", "two", true), ("true", "false", true)],
        ),
        (
            "v1 ConfigMap",
            "immutable: false, data: {a: one}".to_owned(),
            vec![("false, data: {a: one}", "true, data: {a: two}", false)],
        ),
        (
            "v1 ResourceQuota",
            "spec: {scopes: [Terminating]}".to_owned(),
            vec![("Terminating", "NotTerminating", true)],
        ),
        (
            "rbac.authorization.k8s.io/v1 RoleBinding",
            "roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: one}, subjects: \
             [{kind: User, name: first}]"
                .to_owned(),
            vec![
                ("one", "two", true),
                ("kind: Role,", "kind: ClusterRole,", true),
                ("first", "second", false),
            ],
        ),
        (
            "storage.k8s.io/v1 StorageClass",
            "provisioner: a.io/b, parameters: {a: one}".to_owned(),
            vec![
                ("one", "two", true),
                ("parameters", "reclaimPolicy: Retain, parameters", true),
                (
                    "parameters",
                    "reclaimPolicy: Delete, allowVolumeExpansion: true, parameters",
                    false,
                ),
            ],
        ),
        (
            "storage.k8s.io/v1 CSIDriver",
            "spec: {attachRequired: true}".to_owned(),
            vec![
                ("true", "false", true),
                ("attachRequired", "podInfoOnMount", false),
            ],
        ),
        (
            "scheduling.k8s.io/v1 PriorityClass",
            "value: 100, description: one".to_owned(),
            vec![("100", "200", true), ("one", "two", false)],
        ),
        (
            "networking.k8s.io/v1 IngressClass",
            "spec: {controller: a.io/one}".to_owned(),
            vec![("one", "two", true)],
        ),
        (
            "node.k8s.io/v1 RuntimeClass",
            "handler: one".to_owned(),
            vec![("one", "two", true)],
        ),
        (
            "example.com/v1 Disk",
            "spec: {size: 5, tier: 5, tags: [1, 2], parts: [{id: 1, at: 1}, {id: 2, at: 2}]}"
                .to_owned(),
            vec![
                ("size", "zone: b, size", true),
                ("size", "zone: a, size", false),
                ("size: 5", "size: 4", true),
                ("size: 5", "size: 6", false),
                ("tier: 5", "tier: 4", true),
                ("tier: 5", "tier: 6", false),
                ("[1, 2]", "[2, 1]", false),
                ("[1, 2]", "[1, 3]", true),
                ("at: 2", "at: 3", true),
                ("{id: 1, at: 1}", "{id: 3, at: 7}", false),
            ],
        ),
    ]
}

pub(crate) struct Update {
    pub(crate) old: Value,
    pub(crate) new: Value,
    pub(crate) is_rejected: bool,
}

pub(crate) fn updates() -> Vec<Update> {
    let mut updates = Vec::new();
    for (kind, body, edits) in table() {
        let (version, kind) = kind.split_once(' ').unwrap();
        for (from, to, is_rejected) in edits {
            assert!(body.contains(from), "no `{from}` in {body}");
            let [old, new] = [body.clone(), body.replacen(from, to, 1)].map(|body| {
                let mut object: Value = serde_saphyr::from_str(&format!(
                    "{{apiVersion: {version}, kind: {kind}, {body}}}"
                ))
                .unwrap();
                object["metadata"] =
                    json!({"name": format!("case-{}", updates.len()), "namespace": "default"});
                object
            });
            updates.push(Update {
                old,
                new,
                is_rejected,
            });
        }
    }
    updates
}

#[test]
#[ignore = "needs kustomize"]
fn warns_of_exactly_the_updates_that_are_rejected() {
    let updates = updates();
    let manifests = |side: fn(&Update) -> &Value| {
        updates
            .iter()
            .map(|one| side(one).to_string())
            .collect::<Vec<_>>()
            .join("\n---\n")
    };
    let repo = fleet(
        "",
        &[
            ("apps/definition.yaml", DEFINITION),
            (
                "apps/all.yaml",
                &format!("---\n{}", manifests(|one| &one.old)),
            ),
        ],
    );
    repo.write(
        "apps/all.yaml",
        &format!("---\n{}", manifests(|one| &one.new)),
    );
    let ran = repo.run(&["diff", "HEAD", "--output", "json"]);
    assert_eq!(ran.code, 1, "{}", ran.err);
    let report: Value = serde_json::from_str(&ran.out).unwrap();
    for Update {
        old,
        new,
        is_rejected,
    } in &updates
    {
        let mut changes = report["clusters"][0]["objects"].as_array().unwrap().iter();
        let change = changes
            .find(|change| change["name"] == new["metadata"]["name"])
            .unwrap();
        assert_eq!(
            change["change"],
            if *is_rejected {
                "rejected by the API server"
            } else {
                "changed"
            },
            "{old}\n{new}"
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn says_what_a_rejected_update_stops() {
    let job = format!(
        "apiVersion: batch/v1\nkind: Job\nmetadata: {{name: migrate, namespace: x}}\n\
         spec: {{template: {{{POD}}}}}\n"
    );
    let repo = fleet("", &[("apps/job.yaml", &job)]);
    let line = "! rejected by the API server: Job.batch x/migrate (flux-system/apps; \
                spec.template is immutable, so Flux stops applying its other objects too)\n";
    let edit = ("apps/job.yaml", "m:1", "m:2");
    assert_reports(
        &diff_with(&repo, edit, &[]),
        1,
        &[line, "+      - image: m:2"],
    );
    assert_reports(
        &diff_with(&repo, edit, &["-o", "markdown"]),
        1,
        &["- :x: rejected by the API server: `Job.batch x/migrate`"],
    );
    // Ignored labels are immutable too.
    assert_reports(
        &diff_with(&repo, ("apps/job.yaml", "c: d", "c: d, chart: e"), &[]),
        1,
        &[line],
    );
    let once = job.replace(
        "name: migrate",
        "name: migrate, annotations: {kustomize.toolkit.fluxcd.io/ssa: IfNotPresent}",
    );
    assert_reports(
        &diff_with(&fleet("", &[("apps/job.yaml", &once)]), edit, &[]),
        0,
        &["~ changed: Job.batch"],
    );
}
