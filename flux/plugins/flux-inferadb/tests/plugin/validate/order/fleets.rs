//! Small fleets, each with what becomes of it in an empty cluster.

/// A cluster with the folder `root`.
pub(crate) struct Fleet {
    /// The folders, each with its manifests.
    pub(crate) folders: Vec<(&'static str, Vec<String>)>,
    /// A part of the only finding, if a new cluster never becomes ready.
    pub(crate) deadlock: Option<&'static str>,
}

/// Returns a Kustomization of the folder with its name.
pub(crate) fn kustomization(name: &str, more: &str) -> String {
    format!(
        "apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {{name: {name}, namespace: flux-system}}
spec:
  path: ./{name}
  interval: 1h
  timeout: 1s
  prune: true
  sourceRef: {{kind: GitRepository, name: flux-system}}
  {more}
"
    )
}

pub(super) fn core(kind: &str, id: &str) -> String {
    let (namespace, name) = id.split_once('/').unwrap();
    format!("apiVersion: v1\nkind: {kind}\nmetadata: {{name: {name}, namespace: {namespace}}}\n")
}

pub(super) const NAMESPACE: &str = "apiVersion: v1\nkind: Namespace\nmetadata: {name: team}\n";
pub(super) const WIDGET: &str =
    "apiVersion: example.com/v1\nkind: Widget\nmetadata: {name: a, namespace: flux-system}\n";
pub(super) const DEFINITION: &str = "apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Widget, plural: widgets}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
";
pub(super) const POD: &str = "apiVersion: v1
kind: Pod
metadata: {name: a, namespace: flux-system}
spec: {containers: [{name: a, image: 'a:1', envFrom: [{secretRef: {name: key}}]}]}
";

pub(super) const AFTER_A: &str = "dependsOn: [{name: a}]";
pub(super) const VARIABLES: &str = "postBuild: {substituteFrom: [{kind: ConfigMap, name: vars}]}";
const DECRYPTION: &str = "decryption: {provider: sops, secretRef: {name: key}}";

/// Returns a fleet with the Kustomizations `a` and `b`, each with more fields and its manifests.
pub(super) fn fleet(
    a: (&str, &[&str]),
    b: (&str, &[&str]),
    deadlock: Option<&'static str>,
) -> Fleet {
    let mut folders = vec![(
        "root",
        vec![kustomization("a", a.0), kustomization("b", b.0)],
    )];
    for (name, (_, manifests)) in [("a", a), ("b", b)] {
        let own = core("ConfigMap", &format!("flux-system/{name}"));
        folders.push((
            name,
            manifests
                .iter()
                .map(|&text| text.to_owned())
                .chain([own])
                .collect(),
        ));
    }
    Fleet { folders, deadlock }
}

/// Returns fleets that need no other controller than kustomize-controller.
pub(crate) fn fleets() -> Vec<Fleet> {
    let groups = [
        inputs(),
        skipped_objects(),
        health_checks(),
        permissions(),
        admission(),
    ];
    groups.into_iter().flatten().collect()
}

fn inputs() -> Vec<Fleet> {
    let vars = &core("ConfigMap", "flux-system/vars");
    let key = &core("Secret", "flux-system/key");
    let in_team = &core("ConfigMap", "team/a");
    vec![
        // Flux applies definitions and namespaces first, and retries.
        fleet(
            ("", &[WIDGET, DEFINITION, in_team, NAMESPACE]),
            ("", &[]),
            None,
        ),
        fleet(("", &[WIDGET]), ("", &[DEFINITION]), None),
        fleet(
            ("", &[WIDGET, NAMESPACE]),
            ("", &[DEFINITION, in_team]),
            None,
        ),
        fleet((VARIABLES, &[]), ("", &[vars]), None),
        fleet((DECRYPTION, &[]), ("", &[key]), None),
        fleet(
            (&VARIABLES.replace("vars", "vars, optional: true"), &[vars]),
            ("", &[]),
            None,
        ),
        fleet(
            ("", &[WIDGET]),
            (AFTER_A, &[DEFINITION]),
            Some(
                "needs the definition of its kind from Kustomization flux-system/b, which waits for Kustomization flux-system/a.",
            ),
        ),
        fleet(
            ("", &[in_team]),
            (AFTER_A, &[NAMESPACE]),
            Some("needs Namespace team from Kustomization flux-system/b"),
        ),
        fleet(
            (VARIABLES, &[vars]),
            (AFTER_A, &[]),
            Some("needs ConfigMap flux-system/vars from Kustomization flux-system/a itself."),
        ),
        fleet(
            (VARIABLES, &[]),
            (AFTER_A, &[vars]),
            Some("needs ConfigMap flux-system/vars from Kustomization flux-system/b"),
        ),
        fleet(
            (DECRYPTION, &[key]),
            ("", &[]),
            Some("needs Secret flux-system/key"),
        ),
        fleet(
            (VARIABLES, &[key]),
            (DECRYPTION, &[vars]),
            Some("which waits for"),
        ),
    ]
}

fn annotated(manifest: &str, setting: &str) -> String {
    let annotations =
        format!("metadata: {{annotations: {{kustomize.toolkit.fluxcd.io/{setting}}}, ");
    manifest.replacen("metadata: {", &annotations, 1)
}

fn skipped_objects() -> Vec<Fleet> {
    let ignored = &annotated(WIDGET, "ssa: Ignore");
    let disabled = &annotated(&core("ConfigMap", "team/a"), "reconcile: disabled");
    vec![
        fleet(
            ("", &[ignored, disabled]),
            (AFTER_A, &[DEFINITION, NAMESPACE]),
            None,
        ),
        fleet(
            ("", &[WIDGET, &annotated(DEFINITION, "ssa: Ignore")]),
            (AFTER_A, &[DEFINITION]),
            Some("needs the definition of its kind from Kustomization flux-system/b"),
        ),
    ]
}

/// Adds the folder of the Kustomization `c`.
fn with_c(mut fleet: Fleet, manifest: &str) -> Fleet {
    fleet.folders.push(("c", vec![manifest.to_owned()]));
    fleet
}

fn health_checks() -> Vec<Fleet> {
    let check = |version: &str, kind: &str, id: &str| {
        format!("healthChecks: [{{apiVersion: {version}, kind: {kind}, {id}}}]")
    };
    let flux = "kustomize.toolkit.fluxcd.io/v1";
    let config_map = &check("v1", "ConfigMap", "name: b, namespace: flux-system");
    let itself = &check(flux, "Kustomization", "name: a, namespace: flux-system");
    let definition = &check(
        "apiextensions.k8s.io/v1",
        "CustomResourceDefinition",
        "name: widgets.example.com",
    );
    let expression = &format!(
        "{}\n  healthCheckExprs: [{{apiVersion: {flux}, kind: Kustomization, current: 'true'}}]",
        itself.replace("name: a", "name: b")
    );
    let child = &kustomization("c", AFTER_A);
    let parent = |more: &str, child: &str, deadlock| {
        with_c(
            fleet((more, &[child]), ("", &[]), deadlock),
            &core("ConfigMap", "flux-system/c"),
        )
    };
    let on_delete = "apiVersion: apps/v1
kind: StatefulSet
metadata: {name: a, namespace: flux-system}
spec:
  updateStrategy: {type: OnDelete}
  selector: {matchLabels: {a: b}}
  template:
    metadata: {labels: {a: b}}
    spec: {containers: [{name: a, image: 'a:1', envFrom: [{secretRef: {name: key}}]}]}
";
    let key = &core("Secret", "flux-system/key");
    vec![
        fleet((config_map, &[]), ("", &[]), None),
        fleet(
            (config_map, &[]),
            (AFTER_A, &[]),
            Some("needs ConfigMap flux-system/b"),
        ),
        fleet(
            (definition, &[]),
            (AFTER_A, &[DEFINITION]),
            Some("needs CustomResourceDefinition"),
        ),
        fleet((itself, &[]), ("", &[]), None),
        fleet(
            (expression, &[]),
            (AFTER_A, &[]),
            Some("needs a ready Kustomization flux-system/b"),
        ),
        fleet(("wait: true", &[on_delete]), (AFTER_A, &[key]), None),
        parent("", child, None),
        parent("wait: true", &annotated(child, "ssa: IfNotPresent"), None),
        parent(
            "wait: true",
            child,
            Some(
                "waits for Kustomization flux-system/c, which waits for Kustomization flux-system/a.",
            ),
        ),
        // `a` cannot apply `c` yet, but `b` can.
        with_c(
            fleet(
                ("", &[WIDGET, &kustomization("c", "")]),
                ("", &[&kustomization("c", "")]),
                None,
            ),
            DEFINITION,
        ),
    ]
}

fn permissions() -> Vec<Fleet> {
    let binding = |subject: &str| {
        format!(
            "apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{name: a, namespace: flux-system}}
roleRef: {{apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}}
subjects: [{{{subject}}}]
"
        )
    };
    let own = &binding("kind: ServiceAccount, name: tenant");
    let group = &binding("kind: Group, name: 'system:serviceaccounts:flux-system'")
        .replace("name: a,", "name: b,");
    let account = &core("ServiceAccount", "flux-system/tenant");
    let as_tenant = "serviceAccountName: tenant";
    vec![
        fleet((as_tenant, &[account]), ("", &[own]), None),
        fleet((as_tenant, &[own]), ("", &[group]), None),
        fleet(
            (as_tenant, &[own]),
            ("", &[account]),
            Some("needs a role binding for `system:serviceaccount:flux-system:tenant` from"),
        ),
    ]
}

/// The API server refuses a Pod without its account or its class, also in a dry run.
fn admission() -> Vec<Fleet> {
    let pod = |more: &str| {
        POD.replace(
            "spec: {",
            &format!("spec: {{serviceAccountName: app, {more}"),
        )
    };
    let account = &core("ServiceAccount", "flux-system/app");
    let class =
        "apiVersion: scheduling.k8s.io/v1\nkind: PriorityClass\nmetadata: {name: team}\nvalue: 1\n";
    let urgent = &pod("priorityClassName: team, ");
    vec![
        fleet(("", &[urgent, class]), ("", &[account]), None),
        fleet(
            ("", &[&pod(""), account]),
            ("", &[]),
            Some("needs ServiceAccount flux-system/app from Kustomization flux-system/a itself."),
        ),
    ]
}
