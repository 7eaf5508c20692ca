//! Compares the plugin with Flux's own code, which `flux-oracle` runs: both must return the same
//! objects in the same order, or both must fail.

pub(crate) mod generated;

use std::collections::BTreeMap;

use serde_json::{Value, json};
use test_support::folders::copy;
use test_support::oracle::{ask, run};
use test_support::random::seed;
use test_support::repository;

use crate::repo::Repo;

const ORACLE: &str = "flux-oracle";

#[test]
#[ignore = "needs kustomize, flux-oracle"]
fn builds_this_repository_like_flux() {
    let tree = repository().to_str().unwrap();
    let ours = crate::repo::build_this_repository(&["--releases", "never"]);
    let mut compared = 0;
    let walked: Vec<Value> = run(ORACLE, &["walk", "-objects", tree], "")
        .lines()
        .map(|line| serde_json::from_str(line).unwrap())
        .collect();
    for cluster in ours["clusters"].as_array().unwrap() {
        for kustomization in cluster["kustomizations"].as_array().unwrap() {
            let name = format!(
                "{}/{}",
                kustomization["namespace"].as_str().unwrap(),
                kustomization["name"].as_str().unwrap()
            );
            let theirs: Vec<Value> = walked
                .iter()
                .filter(|line| line["cluster"] == cluster["name"])
                .filter(|line| {
                    line["kustomization"] == name.as_str()
                        || line["kustomization"] == kustomization["name"]
                })
                .map(|line| line["object"].clone())
                .collect();
            compared += theirs.len();
            assert_eq!(
                difference(&kustomization["objects"], &json!(theirs)),
                None,
                "{} {name}",
                cluster["name"]
            );
        }
    }
    assert_eq!(compared, walked.len());
    assert!(compared > 100, "only {compared} objects");
}

#[test]
#[ignore = "slow, needs kustomize, flux-oracle"]
fn builds_generated_kustomizations_like_flux() {
    let (built, failed) = compare_generated(300, true);
    assert!(
        built > 150 && failed > 20,
        "too few cases: {built} built, {failed} failed"
    );
}

#[test]
#[ignore = "exhaustive, needs kustomize, flux-oracle"]
fn builds_generated_kustomizations_like_older_versions_of_flux() {
    let (built, failed) = compare_generated(100, false);
    assert!(
        built > 50 && failed > 5,
        "too few cases: {built} built, {failed} failed"
    );
}

/// Generates Kustomizations with random combinations of features, and compares what Flux 2.9 makes
/// of them, or Flux 2.8 if not `is_strict`. Returns how many were built, and how many failed. Set
/// `SEED` to generate others.
fn compare_generated(count: usize, is_strict: bool) -> (usize, usize) {
    let seed = seed(1);
    let repo = Repo::new(&[]);
    let cases = generated::cases(seed, count, &repo);
    if !is_strict {
        repo.write(
            "clusters/one/flux-system/gotk-components.yaml",
            "# Flux Version: v2.8.8\n",
        );
    }
    let ours = repo.build(&[]);
    // The oracle copies the source for each job, so each case gets its own.
    let sources = tempfile::tempdir().unwrap();
    let jobs: Vec<Value> = cases
        .iter()
        .map(|case| {
            let source = sources.path().join(format!("only-{}", case.name));
            copy(&repo.path().join(&case.name), &source.join(&case.name));
            json!({"id": case.name, "source": source, "ignore": generated::IGNORE, "kustomization": case.kustomization,
                "objects": generated::VARIABLES, "strict": is_strict})
        })
        .collect();
    // An oracle uses one core and answers in order.
    let share = jobs
        .len()
        .div_ceil(std::thread::available_parallelism().map_or(1, usize::from));
    let answers: Vec<Value> = std::thread::scope(|scope| {
        let asked: Vec<_> = jobs
            .chunks(share)
            .map(|jobs| scope.spawn(move || ask(ORACLE, jobs)))
            .collect();
        asked
            .into_iter()
            .flat_map(|answers| answers.join().unwrap())
            .collect()
    });
    let mut built = 0;
    let mut failed = 0;
    let mut different = Vec::new();
    let mut reasons: BTreeMap<String, usize> = BTreeMap::new();
    for (case, theirs) in cases.iter().zip(&answers) {
        assert_eq!(theirs["id"], case.name.as_str());
        let ours = crate::repo::kustomization(&ours, "one", &case.name);
        let difference = match (&ours["error"], &theirs["error"]) {
            (Value::Null, Value::Null) => {
                built += 1;
                difference(&ours["objects"], &theirs["objects"])
            }
            (Value::String(our), Value::String(_)) => {
                failed += 1;
                *reasons
                    .entry(
                        our.replace(&case.name, "…")
                            .chars()
                            .take(150)
                            .collect::<String>(),
                    )
                    .or_insert(0) += 1;
                None
            }
            (ours, theirs) => Some(format!("plugin: {ours}\nFlux: {theirs}")),
        };
        different.extend(
            difference
                .map(|difference| format!("{}: {difference}\n{}", case.name, case.kustomization)),
        );
    }
    println!("{built} built, {failed} failed in both (seed {seed}):");
    for (reason, count) in reasons {
        println!("{count} {reason}");
    }
    assert!(
        different.is_empty(),
        "{} differ:\n{}",
        different.len(),
        different.join("\n\n")
    );
    assert_eq!(built + failed, count);
    (built, failed)
}

/// Each object has lists that a patch merges by one or more keys, and lists that it replaces.
const OBJECTS_WITH_LISTS: &str = r"
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, finalizers: [example.com/one]}
spec:
  template:
    spec:
      initContainers: [{name: prepare, image: prepare}]
      containers:
      - name: web
        image: web
        command: [web, serve]
        env: [{name: A, value: a}, {name: B, value: b}]
        ports: [{containerPort: 53, protocol: UDP, name: dns}, {containerPort: 53, protocol: TCP, name: dns-tcp}]
        volumeMounts: [{name: data, mountPath: /data}]
      - {name: side, image: side}
      volumes: [{name: data, emptyDir: {}}, {name: logs, emptyDir: {}}]
      tolerations: [{key: a, operator: Exists}]
      topologySpreadConstraints: [{topologyKey: zone, whenUnsatisfiable: DoNotSchedule, maxSkew: 1}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: web}
spec:
  jobTemplate: {spec: {template: {spec: {containers: [{name: job, image: job, env: [{name: A, value: a}]}]}}}}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  ports: [{port: 53, protocol: UDP, name: dns}, {port: 53, protocol: TCP, name: dns-tcp}]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: web}
secrets: [{name: a}]
imagePullSecrets: [{name: a}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: web}
webhooks: [{name: a.example.com, rules: [{operations: [CREATE]}]}, {name: b.example.com}]
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: web, finalizers: [example.com/one]}
spec:
  valuesFrom: [{kind: ConfigMap, name: a}]
  values:
    containers: [{name: web, image: web}]
    pod: {apiVersion: v1, kind: Pod, spec: {containers: [{name: web, image: web}]}}
";

const PATCHES_OF_LISTS: &str = r"
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, finalizers: [example.com/two]}
spec:
  template:
    spec:
      initContainers: [{name: migrate, image: migrate}]
      containers:
      - name: web
        command: [web]
        env: [{name: B, value: c}, {name: C, value: c}]
        ports: [{containerPort: 53, protocol: TCP, name: other}, {containerPort: 80, name: http}]
        volumeMounts: [{name: logs, mountPath: /logs}]
      - {name: side, $patch: delete}
      volumes: [{name: data, emptyDir: {medium: Memory}}]
      tolerations: [{key: b, operator: Exists}]
      topologySpreadConstraints: [{topologyKey: host, whenUnsatisfiable: DoNotSchedule, maxSkew: 2}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: web}
spec:
  jobTemplate: {spec: {template: {spec: {containers: [{name: job, env: [{name: B, value: b}]}]}}}}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  ports: [{port: 53, protocol: TCP, name: other}, {port: 80, name: http}]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: web}
secrets: [{name: b}]
imagePullSecrets: [{name: b}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: web}
webhooks: [{name: a.example.com, rules: [{operations: [DELETE]}]}]
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: web, finalizers: [example.com/two]}
spec:
  valuesFrom: [{kind: ConfigMap, name: b}]
  values:
    containers: [{name: side, image: side}]
    pod: {apiVersion: v1, kind: Pod, spec: {containers: [{name: side, image: side}]}}
";

#[test]
#[ignore = "needs kustomize, flux-oracle"]
fn patches_merge_lists_like_flux() {
    let repo = Repo::new(&[
        ("clusters/one/apps.yaml", crate::repo::APPS),
        (
            "apps/kustomization.yaml",
            "resources: [objects.yaml]\npatches: [{path: patches.yaml}]\n",
        ),
        ("apps/objects.yaml", OBJECTS_WITH_LISTS),
        ("apps/patches.yaml", PATCHES_OF_LISTS),
    ]);
    let ours = repo.build(&[]);
    let ours = &crate::repo::kustomization(&ours, "one", "apps")["objects"];
    let job = json!({"source": repo.path(), "kustomization": crate::repo::APPS});
    let theirs = ask(ORACLE, &[job]).remove(0);
    assert_eq!(difference(ours, &theirs["objects"]), None);
    assert_eq!(
        ours[2]["spec"]["ports"].as_array().unwrap().len(),
        3,
        "merged by port and protocol"
    );
    assert_eq!(
        ours[5]["spec"]["values"]["containers"]
            .as_array()
            .unwrap()
            .len(),
        1,
        "replaced"
    );
}

#[test]
#[ignore = "needs flux-oracle"]
fn merged_lists_are_those_of_kustomize() {
    let checked_in = include_str!("../../../../fleet/src/render/kustomization/merged_lists.json");
    let command = "`.build/bin/flux-oracle merged-lists > \
                   flux/plugins/fleet/src/render/kustomization/merged_lists.json`";
    assert!(
        run(ORACLE, &["merged-lists"], "") == checked_in,
        "the file is out of date: run {command}"
    );
}

/// Describes the first difference between two lists of objects.
fn difference(ours: &Value, theirs: &Value) -> Option<String> {
    let ours = ours.as_array().unwrap();
    let theirs = theirs.as_array().map_or(&[] as &[Value], Vec::as_slice);
    for (position, (our, their)) in ours.iter().zip(theirs).enumerate() {
        if our != their {
            return Some(format!("object {position}\nplugin: {our}\nFlux: {their}"));
        }
    }
    (ours.len() != theirs.len())
        .then(|| format!("{} objects instead of {}", ours.len(), theirs.len()))
}
