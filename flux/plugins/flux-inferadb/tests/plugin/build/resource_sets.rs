//! Objects that Flux Operator creates from ResourceSets.

use crate::repo::{Repo, kustomization, object};
use serde_json::{Value, json};

fn set(name: &str, spec: &str) -> String {
    format!(
        "apiVersion: fluxcd.controlplane.io/v1\nkind: ResourceSet\n\
         metadata: {{name: {name}, namespace: flux-system}}\nspec:\n{spec}"
    )
}

fn resource_set<'v>(built: &'v Value, name: &str) -> &'v Value {
    let sets = built["clusters"][0]["resourceSets"]
        .as_array()
        .unwrap_or_else(|| panic!("{built:#}"));
    sets.iter()
        .find(|set| set["name"] == name)
        .unwrap_or_else(|| panic!("no ResourceSet {name}"))
}

fn names(set: &Value) -> Vec<&str> {
    let objects = set["objects"]
        .as_array()
        .unwrap_or_else(|| panic!("{set:#}"));
    objects
        .iter()
        .map(|object| object["metadata"]["name"].as_str().unwrap())
        .collect()
}

#[test]
#[ignore = "needs kustomize"]
fn builds_kustomizations_that_a_resource_set_creates() {
    let tenants = set(
        "tenants",
        "  inputs: [{tenant: blue}, {tenant: green}]
  resources:
    - apiVersion: kustomize.toolkit.fluxcd.io/v1
      kind: Kustomization
      metadata: {name: \"<< inputs.tenant >>\", namespace: flux-system}
      spec:
        interval: 1h
        path: \"./tenants/<< inputs.tenant >>\"
        prune: true
        sourceRef: {kind: GitRepository, name: flux-system}
",
    );
    let repo = Repo::new(&[("clusters/one/tenants.yaml", &tenants)]);
    for tenant in ["blue", "green"] {
        let config = format!(
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: {tenant}, namespace: default}}\n"
        );
        repo.write(&format!("tenants/{tenant}/cm.yaml"), &config);
    }
    let built = repo.build(&[]);
    for tenant in ["blue", "green"] {
        object(kustomization(&built, "one", tenant), "ConfigMap", tenant);
    }
    assert_eq!(names(resource_set(&built, "tenants")), ["blue", "green"]);
    assert!(
        repo.run(&["build"])
            .out
            .contains("---\n# one: ResourceSet flux-system/tenants\napiVersion: kustomize")
    );
    assert_eq!(repo.run(&["validate"]).code, 0);
    let graph = repo.run(&["graph"]).out;
    assert!(
        graph.contains("   └─ ResourceSet flux-system/tenants (2 objects)\n")
            || graph.contains("└─ ResourceSet flux-system/tenants (2 objects)\n"),
        "{graph}"
    );
    // A mistake in a created object is reported at its template.
    repo.write(
        "clusters/one/tenants.yaml",
        &tenants.replace("./tenants/", "./tenant/"),
    );
    let out = repo.run(&["validate"]).out;
    assert!(
        out.starts_with(
            "clusters/one/tenants.yaml:12: build: Kustomization \
             flux-system/blue: path `./tenant/blue` does not exist"
        ),
        "{out}"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn combines_inputs_and_resources_like_flux_operator() {
    let repo = Repo::new(&[
        (
            "clusters/one/all.yaml",
            &[
                set(
                    "flat",
                    "  inputs: [{name: own, replicas: 2, skip: disabled}]
  inputsFrom: [{name: static}]
  commonMetadata: {labels: {team: blue}}
  resources:
    - apiVersion: v1
      kind: ConfigMap
      metadata: {name: shared, namespace: default}
    - apiVersion: example.com/v1
      kind: Thing
      metadata: {name: << inputs.name >>, namespace: default, annotations: {fluxcd.controlplane.io/reconcile: << get inputs \"skip\" | default \"enabled\" >>}}
      spec: {replicas: << inputs.replicas | int >>, from: << inputs.provider.kind >>}
  resourcesTemplate: |
    <<- range $port := list 80 443 >>
    ---
    apiVersion: v1
    kind: Service
    metadata: {name: << inputs.name >>-<< $port >>, namespace: default}
    <<- end >>
",
                ),
                set(
                    "permuted",
                    "  inputStrategy: {name: Permute}
  inputs: [{x: a}, {x: b}]
  inputsFrom: [{selector: {matchLabels: {team: blue}}}]
  resources:
    - apiVersion: v1
      kind: ConfigMap
      metadata: {name: \"<< inputs.permuted.x >>-<< inputs.static.name >>-<< inputs.id >>\", namespace: default}
",
                ),
                "apiVersion: fluxcd.controlplane.io/v1\nkind: ResourceSetInputProvider\n\
                 metadata: {name: static, namespace: flux-system, labels: {team: blue}}\n\
                 spec: {type: Static, defaultValues: {name: theirs, replicas: \"3\"}}\n".to_owned(),
            ]
            .join("---\n"),
        ),
    ]);
    let built = repo.build(&[]);
    let flat = resource_set(&built, "flat");
    assert_eq!(
        names(flat),
        [
            "shared",
            "theirs",
            "own-80",
            "own-443",
            "theirs-80",
            "theirs-443"
        ]
    );
    let thing = object(flat, "Thing", "theirs");
    assert_eq!(
        thing["spec"],
        json!({"replicas": 3, "from": "ResourceSetInputProvider"})
    );
    assert_eq!(thing["metadata"]["labels"], json!({"team": "blue"}));
    // The IDs are checksums of `permuted=0/static=0` and `permuted=1/static=0`.
    assert_eq!(
        names(resource_set(&built, "permuted")),
        ["a-theirs-1238238968", "b-theirs-1238894329"]
    );
}

#[test]
#[ignore = "needs kustomize"]
fn an_invalid_selector_fails_as_in_the_operator() {
    let spec = "  inputsFrom: [{selector: {matchExpressions: [{key: team, operator: Absent}]}}]\n";
    let ran = Repo::new(&[("clusters/one/all.yaml", &set("teams", spec))]).run(&["build"]);
    assert!(
        ran.err.contains("a selector in `inputsFrom` is invalid"),
        "{}",
        ran.err
    );
}

#[test]
#[ignore = "needs kustomize"]
fn copies_data_of_other_objects() {
    let copy = "  resources:
    - apiVersion: v1
      kind: ConfigMap
      metadata: {name: copy, namespace: flux-system, annotations: {fluxcd.controlplane.io/copyFrom: flux-system/NAME}}
";
    let apps = "---\napiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\nmetadata: {name: apps, namespace: flux-system}\nspec:\n  path: ./apps\n  sourceRef: {kind: GitRepository, name: flux-system}\n  postBuild: {substituteFrom: [{kind: ConfigMap, name: copy}]}\n";
    let repo = Repo::new(&[
        (
            "clusters/one/all.yaml",
            &format!("{}{apps}", set("copies", &copy.replace("NAME", "info"))),
        ),
        (
            "clusters/one/info.yaml",
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: info, namespace: flux-system}\n\
             data: {DOMAIN: example.com}\n",
        ),
        (
            "apps/a.yaml",
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, namespace: default}\n\
             data: {host: \"${DOMAIN}\"}\n",
        ),
    ]);
    let built = repo.build(&[]);
    assert_eq!(
        object(kustomization(&built, "one", "apps"), "ConfigMap", "a")["data"],
        json!({"host": "example.com"})
    );
    // An object that exists only in the cluster.
    repo.write(
        "clusters/one/all.yaml",
        &format!("{}{apps}", set("copies", &copy.replace("NAME", "unknown"))),
    );
    let ran = repo.run(&["build"]);
    assert!(
        ran.err
            .contains("ConfigMap `flux-system/copy` is not in the repository"),
        "{}",
        ran.err
    );
}

#[test]
#[ignore = "needs kustomize"]
fn names_what_only_the_cluster_knows() {
    let resource = |name: &str| {
        format!(
            "  resources: [{{apiVersion: v1, kind: ConfigMap, metadata: {{name: \"{name}\", \
             namespace: default}}}}]\n"
        )
    };
    let provider = |kind: &str| {
        format!(
            "---\napiVersion: fluxcd.controlplane.io/v1\nkind: ResourceSetInputProvider\n\
             metadata: {{name: inputs, namespace: flux-system}}\n\
             spec: {{type: {kind}, url: \"https://example.com/a\"}}\n"
        )
    };
    let from = "  inputsFrom: [{name: inputs}]\n";
    for (spec, provider, reason) in [
        (
            format!("{from}{}", resource("pr-<< inputs.id >>")),
            provider("GitHubPullRequest"),
            "its inputs come from ResourceSetInputProvider `flux-system/inputs` of the type \
             GitHubPullRequest",
        ),
        (
            format!("{from}{}", resource("a-<< inputs.id >>")),
            provider("Static"),
            "`spec.resources[0]` cannot be evaluated: it needs the `id` of \
             ResourceSetInputProvider `flux-system/inputs`, which only the cluster knows",
        ),
        (
            resource("<< typeOf 1 >>"),
            String::new(),
            "`spec.resources[0]` cannot be evaluated: the function `typeOf` is not supported",
        ),
    ] {
        let repo = Repo::new(&[(
            "clusters/one/all.yaml",
            &format!("{}{provider}", set("previews", &spec)),
        )]);
        let ran = repo.run(&["build"]);
        assert_eq!(ran.code, 0, "{}", ran.err);
        assert!(
            ran.err.starts_with(&format!(
                "note: one: ResourceSet flux-system/previews is not rendered: {reason}"
            )),
            "{}",
            ran.err
        );
        let validated = repo.run(&["validate"]);
        assert_eq!((validated.code, validated.out.as_str()), (0, ""));
    }
    let repo = Repo::new(&[
        (
            "clusters/one/all.yaml",
            &format!(
                "{}{}",
                set(
                    "previews",
                    &format!("{from}{}", resource("pr-<< inputs.id >>"))
                ),
                provider("GitHubPullRequest")
            ),
        ),
        (
            "vars.yaml",
            &format!(
                "{}status: {{exportedInputs: [{{id: \"7\"}}]}}\n",
                provider("GitHubPullRequest")
            ),
        ),
    ]);
    assert_eq!(
        names(resource_set(
            &repo.build(&["--vars", "vars.yaml"]),
            "previews"
        )),
        ["pr-7"]
    );
}

#[test]
#[ignore = "needs kustomize"]
fn reports_templates_that_flux_operator_rejects() {
    for (spec, reason) in [
        (
            "  inputs: [{a: b}]\n  resources: [{apiVersion: v1, kind: ConfigMap, metadata: {name: << inputs.b >>}}]\n",
            "`spec.resources[0]` is not a valid template: there is no input or key `b`",
        ),
        (
            "  inputs: [{a: \"x: y\"}]\n  resources: [{apiVersion: v1, kind: ConfigMap, metadata: {name: << inputs.a >>}}]\n",
            "`spec.resources[0]` gives invalid YAML near `name`. Quote its values with `| quote`.",
        ),
        (
            "  inputsFrom: [{name: none}]\n  resources: [{apiVersion: v1, kind: ConfigMap}]\n",
            "ResourceSetInputProvider `flux-system/none` does not exist",
        ),
    ] {
        let repo = Repo::new(&[("clusters/one/all.yaml", &set("broken", spec))]);
        let ran = repo.run(&["build"]);
        assert!(
            ran.code == 1
                && ran.err.starts_with(&format!(
                    "error: one: ResourceSet flux-system/broken (clusters/one/all.yaml:1): \
                     {reason}"
                )),
            "{}",
            ran.err
        );
    }
}
