//! Faults in the objects themselves.

use test_support::random::Random;

use super::tree::{Expected, Location, Tree, is_substituted};
use super::{Fault, Needs};

pub(crate) fn faults() -> Vec<Fault> {
    let fault = |name, inject| Fault {
        name,
        needs: Needs::Nothing,
        inject,
    };
    let schema_fault = |name, inject| Fault {
        name,
        needs: Needs::Schemas,
        inject,
    };
    vec![
        fault("an image without a tag", untagged),
        fault("an image with the tag latest", latest),
        fault("a chart without a version", any_chart),
        fault("a chart with a version range", chart_range),
        fault("a deprecated API version", old_api),
        fault("a default policy that allows ingress", allowed_ingress),
        fault("a default policy that excludes pods", excluded_pods),
        fault("a namespace without a default policy", no_policy),
        fault("an object of two Kustomizations", applied_twice),
        fault("a missing namespace", no_namespace),
        fault("a missing target namespace", no_target),
        fault("a waiver of an unknown rule", waiver_of_nothing),
        fault("a waiver without a reason", waiver_without_reason),
        fault("an unused waiver", unused_waiver),
        fault("an unknown chart value", unknown_value),
        fault("a chart value of the wrong type", mistyped_value),
        schema_fault("an unknown field", unknown_field),
        schema_fault("a field of the wrong type", mistyped_field),
        schema_fault("a value that is not allowed", unlisted_value),
        schema_fault("a missing field", missing_field),
        schema_fault("a number in an annotation", number_in_annotation),
        schema_fault("a broken CEL rule", broken_crd_rule),
        schema_fault("a kind without a schema", unknown_kind),
        schema_fault("a misspelled kind", misspelled_kind),
    ]
}

fn untagged(tree: &mut Tree, random: &mut Random) -> Expected {
    let location = image(tree, random);
    let image = location.text.split(" #").next().unwrap();
    let (name, _) = image.split_once('@').unwrap_or((image, ""));
    let (name, _) = name.rsplit_once(':').unwrap();
    tree.set(&location, name);
    location.expect_finding("image")
}

fn latest(tree: &mut Tree, random: &mut Random) -> Expected {
    let location = image(tree, random);
    let image = location.text.split(" #").next().unwrap();
    let (name, _) = image.split_once('@').unwrap_or((image, ""));
    let (name, _) = name.rsplit_once(':').unwrap();
    tree.set(&location, &format!("{name}:latest"));
    location.expect_finding("image")
}

fn image(tree: &Tree, random: &mut Random) -> Location {
    random.choose(&tree.lines(|document, line| {
        document.kind == "Deployment" && line.trim_start().starts_with("image: ")
    }))
}

fn any_chart(tree: &mut Tree, random: &mut Random) -> Expected {
    let file = tree.choose_file(random);
    let text = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata:\n  name: extra\n  namespace: kube-system\nspec:\n  interval: 1h\n  chart:\n    spec:\n      chart: extra\n      sourceRef:\n        kind: HelmRepository\n        name: extra\n---\napiVersion: source.toolkit.fluxcd.io/v1\nkind: HelmRepository\nmetadata:\n  name: extra\n  namespace: kube-system\nspec:\n  url: https://example.com/charts";
    tree.append(&file, text).below(8).expect_finding("chart")
}

fn chart_range(tree: &mut Tree, random: &mut Random) -> Expected {
    let location =
        random.choose(&tree.lines(|document, line| {
            document.kind == "OCIRepository" && line.starts_with("    tag: ")
        }));
    let major = location
        .text
        .split(['.', ':'])
        .nth(1)
        .unwrap()
        .trim()
        .trim_start_matches('v')
        .to_owned();
    tree.set(&location, &format!("    semver: {major}.x"));
    Location {
        line: location.line - 1,
        ..location
    }
    .expect_finding("chart")
}

fn old_api(tree: &mut Tree, random: &mut Random) -> Expected {
    let old = [
        ("helm.toolkit.fluxcd.io/v2", "v2beta2"),
        ("source.toolkit.fluxcd.io/v1", "v1beta2"),
        ("notification.toolkit.fluxcd.io/v1beta3", "v1beta2"),
        ("image.toolkit.fluxcd.io/v1", "v1beta2"),
        ("kustomize.toolkit.fluxcd.io/v1", "v1beta2"),
        ("policy/v1", "v1beta1"),
        ("networking.k8s.io/v1", "v1beta1"),
        ("cert-manager.io/v1", "v1alpha2"),
    ];
    // Patches and replacements of these name the API version.
    let is_patched = ["HelmRelease cert-manager", "Deployment inferadb-engine"];
    let documents: Vec<_> = tree
        .documents()
        .into_iter()
        .filter(|one| !is_patched.contains(&format!("{} {}", one.kind, one.name).as_str()))
        .filter(|one| old.iter().any(|(now, _)| *now == one.api_version))
        // Only the new version has this field, so it would be reported too.
        .filter(|one| {
            tree.lines_of(one, |line| line == "  healthCheckExprs:")
                .is_empty()
        })
        .collect();
    let document = random.choose(&documents);
    let (now, old) = old
        .iter()
        .find(|(now, _)| *now == document.api_version)
        .unwrap();
    let location = tree.lines_of(&document, |line| line.starts_with("apiVersion: "))[0].clone();
    tree.set(
        &location,
        &format!("apiVersion: {}/{old}", now.split('/').next().unwrap()),
    );
    location.expect_finding("deprecated-api")
}

/// Chooses a default-deny policy. Returns its lines, and the name of its Namespace.
fn default_deny(tree: &Tree, random: &mut Random) -> (Vec<Location>, Location) {
    let policies = tree.of_kind("NetworkPolicy");
    let default: Vec<_> = policies
        .into_iter()
        .filter(|one| one.name == "default-deny")
        .collect();
    let policy = random.choose(&default);
    let lines = tree.lines_of(&policy, |_| true);
    let namespace = lines
        .iter()
        .find_map(|location| location.text.strip_prefix("  namespace: "))
        .unwrap()
        .to_owned();
    let named = tree.lines(|document, line| {
        document.kind == "Namespace" && line == format!("  name: {namespace}")
    });
    (lines, named[0].clone())
}

fn allowed_ingress(tree: &mut Tree, random: &mut Random) -> Expected {
    let (policy, namespace) = default_deny(tree, random);
    let location = policy
        .iter()
        .find(|location| location.text == "spec:")
        .unwrap();
    tree.insert(location, "  ingress:\n    - {}");
    moved(&namespace, location, 2).expect_finding("default-deny")
}

fn excluded_pods(tree: &mut Tree, random: &mut Random) -> Expected {
    let (policy, namespace) = default_deny(tree, random);
    let location = policy
        .iter()
        .find(|location| location.text.starts_with("  podSelector:"))
        .unwrap();
    tree.set(
        location,
        "  podSelector: {matchExpressions: [{key: open, operator: DoesNotExist}]}",
    );
    namespace.expect_finding("default-deny")
}

fn no_policy(tree: &mut Tree, random: &mut Random) -> Expected {
    let file = tree.choose_file(random);
    tree.append(
        &file,
        "apiVersion: v1\nkind: Namespace\nmetadata:\n  name: open",
    )
    .below(3)
    .expect_finding("default-deny")
}

fn applied_twice(tree: &mut Tree, random: &mut Random) -> Expected {
    // These objects have no variables, and every cluster applies them first.
    let documents: Vec<_> = tree
        .documents()
        .into_iter()
        .filter(|one| {
            one.file
                .starts_with("flux/infrastructure/base/controllers/cert-manager/")
                && one.kind != "HelmRelease"
        })
        .filter(|one| tree.lines_of(one, |line| line.contains("${")).is_empty())
        .collect();
    let document = random.choose(&documents);
    let text: Vec<String> = tree
        .lines_of(&document, |_| true)
        .into_iter()
        .map(|location| location.text)
        .collect();
    let name = text
        .iter()
        .position(|line| line.starts_with("  name: "))
        .unwrap();
    tree.append("flux/apps/base/engine/service.yaml", &text.join("\n"))
        .below(name)
        .expect_finding("duplicate-object")
}

fn no_namespace(tree: &mut Tree, random: &mut Random) -> Expected {
    let file = tree.choose_file(random);
    let text = "apiVersion: v1\nkind: Service\nmetadata:\n  name: more\n  namespace: infradb\nspec:\n  ports:\n    - port: 80";
    tree.append(&file, text)
        .below(4)
        .expect_finding("namespace")
}

fn no_target(tree: &mut Tree, random: &mut Random) -> Expected {
    let location = random
        .choose(&tree.lines(|document, line| document.kind == "HelmRelease" && line == "spec:"));
    tree.insert(&location, "  targetNamespace: infradb")
        .expect_finding("namespace")
}

/// Adjusts a location after lines were inserted into its file.
fn moved(place: &Location, inserted: &Location, lines: usize) -> Location {
    if place.file == inserted.file && place.line > inserted.line {
        place.below(lines)
    } else {
        place.clone()
    }
}

/// Annotates an object without annotations. Returns the location of the annotation.
fn annotate(tree: &mut Tree, random: &mut Random, annotation: &str) -> Location {
    let documents: Vec<_> = tree
        .documents()
        .into_iter()
        .filter(|one| {
            is_substituted(&one.file)
                && tree
                    .lines_of(one, |line| line.starts_with("  annotations:"))
                    .is_empty()
        })
        .collect();
    let document = random.choose(&documents);
    let location = tree.lines_of(&document, |line| line == "metadata:")[0].clone();
    tree.insert(&location, &format!("  annotations:\n    {annotation}"))
        .below(1)
}

fn waiver_of_nothing(tree: &mut Tree, random: &mut Random) -> Expected {
    annotate(
        tree,
        random,
        "waive.inferadb.com/secrets: the chart makes it",
    )
    .expect_finding("waiver")
}

fn waiver_without_reason(tree: &mut Tree, random: &mut Random) -> Expected {
    annotate(tree, random, "waive.inferadb.com/secret: \"\"").expect_finding("waiver")
}

fn unused_waiver(tree: &mut Tree, random: &mut Random) -> Expected {
    annotate(
        tree,
        random,
        "waive.inferadb.com/storage-class: the cloud makes it",
    )
    .expect_finding("waiver")
}

/// Returns the values of the releases whose chart is available.
fn chart_values(tree: &Tree) -> Vec<Location> {
    tree.lines(|document, line| {
        document.kind == "HelmRelease" && document.name == "cert-manager" && line == "  values:"
    })
}

fn unknown_value(tree: &mut Tree, random: &mut Random) -> Expected {
    let location = random.choose(&chart_values(tree));
    // Either at the top level, or in a mapping.
    let lines = tree.lines_of_files(
        |path| path == location.file,
        |line| line.starts_with("    ") && line.ends_with("resources:"),
    );
    let inner: Vec<Location> = lines
        .into_iter()
        .filter(|one| one.line > location.line && one.text.starts_with("      "))
        .collect();
    if inner.is_empty() || random.below(2) == 0 {
        return with_schema(tree.insert(&location, "    replicaCuont: 2"), "chart-value");
    }
    let location = random.choose(&inner);
    let above = Location {
        line: location.line - 1,
        ..location
    };
    with_schema(tree.insert(&above, "      replicaCuont: 2"), "chart-value")
}

/// Adds the finding of the chart's schema, which reports unknown values at their parent.
fn with_schema(location: Location, rule: &str) -> Expected {
    let mut expected = location.expect_finding(rule);
    expected.findings.extend(
        Location {
            line: location.line - 1,
            ..location
        }
        .expect_finding("chart-schema")
        .findings,
    );
    expected
}

fn mistyped_value(tree: &mut Tree, random: &mut Random) -> Expected {
    let location = random.choose(&chart_values(tree));
    tree.insert(&location, "    nameOverride: 1")
        .expect_finding("chart-schema")
}

fn unknown_field(tree: &mut Tree, random: &mut Random) -> Expected {
    let documents = tree.documents();
    let location = random.choose(&spec_lines(tree, &documents));
    tree.insert(&location, "  notAField: 1");
    location.expect_finding("schema")
}

/// Returns the lines in which specs start.
fn spec_lines(tree: &Tree, documents: &[super::tree::Document]) -> Vec<Location> {
    documents
        .iter()
        .flat_map(|document| tree.lines_of(document, |line| line == "spec:"))
        .collect()
}

fn mistyped_field(tree: &mut Tree, random: &mut Random) -> Expected {
    // Fields with numbers and strings, of any kind. In a definition, they are names of fields.
    // Chart values can have any type.
    let fields = [
        "replicas:",
        "revisionHistoryLimit:",
        "terminationGracePeriodSeconds:",
        "port:",
        "type:",
        "path:",
    ];
    let location = random.choose(&tree.lines(|document, line| {
        !document.file.starts_with("flux/clusters/")
            && !["CustomResourceDefinition", "HelmRelease"].contains(&document.kind.as_str())
            && fields
                .iter()
                .any(|field| line.trim_start().starts_with(field))
    }));
    let (key, _) = location.text.split_once(':').unwrap();
    tree.set(&location, &format!("{key}: {{a: b}}"));
    location.expect_finding("schema")
}

fn unlisted_value(tree: &mut Tree, random: &mut Random) -> Expected {
    let fields = [
        "    mode: enabled",
        "  eventSeverity: ",
        "  type: slack",
        "  type: pagerduty",
    ];
    let location =
        random.choose(&tree.lines(|_, line| fields.iter().any(|field| line.starts_with(field))));
    tree.misspell(&location);
    location.expect_finding("schema")
}

fn missing_field(tree: &mut Tree, random: &mut Random) -> Expected {
    // Required fields. They are reported at their parent.
    let fields = [
        "  interval: ",
        "  url: ",
        "  type: ",
        "  eventSources:",
        "  podSelector: {}",
    ];
    let location = random.choose(&tree.lines(|document, line| {
        ["OCIRepository", "Provider", "HelmRelease"].contains(&document.kind.as_str())
            && fields[..3].iter().any(|field| line.starts_with(field))
            && document.name != "cert-manager"
    }));
    let spec = tree.lines_of_files(|path| path == location.file, |line| line == "spec:");
    let spec = spec
        .into_iter()
        .rfind(|one| one.line < location.line)
        .unwrap();
    let key = location.text.split_once(':').unwrap().0.trim().to_owned();
    tree.set(&location, &format!("  # no {key}"));
    spec.expect_finding("schema")
}

fn number_in_annotation(tree: &mut Tree, random: &mut Random) -> Expected {
    annotate(tree, random, "example.com/nodes: ${FDB_NODES}").expect_finding("schema")
}

fn broken_crd_rule(tree: &mut Tree, random: &mut Random) -> Expected {
    let location =
        random.choose(&tree.lines(|document, line| document.kind == "Provider" && line == "spec:"));
    tree.insert(&location, "  commitStatusExpr: \"'deployed'\"");
    location.expect_finding("crd-rule")
}

fn misspelled_kind(tree: &mut Tree, random: &mut Random) -> Expected {
    // Nothing refers to objects of these kinds, so there is no other finding.
    let faults = [
        "PodDisruptionBudget",
        "ImagePolicy",
        "ImageUpdateAutomation",
        "Alert",
    ];
    let location = random.choose(&tree.lines(|document, line| {
        faults.contains(&document.kind.as_str()) && line.starts_with("kind: ")
    }));
    tree.misspell(&location);
    location.expect_finding("schema")
}

fn unknown_kind(tree: &mut Tree, random: &mut Random) -> Expected {
    let file = tree.choose_file(random);
    let text =
        "apiVersion: example.com/v1\nkind: Widget\nmetadata:\n  name: w\n  namespace: inferadb";
    tree.append(&file, text)
        .expect_finding("schema-missing")
        .with("--require-schemas")
}
