//! `validate` checks objects against the schema and CEL rules of their CustomResourceDefinition.

mod definitions;

use std::os::unix::fs::PermissionsExt as _;

use serde_json::{Value, json};

use crate::repo::{APPS as ROOT, Ran, Repo};

const CRD: &str = r#"apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: widgets.example.com
spec:
  group: example.com
  names:
    kind: Widget
    plural: widgets
  scope: Namespaced
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          x-kubernetes-validations:
            - rule: self.metadata.name != 'forbidden'
              message: this name is taken
          properties:
            spec:
              type: object
              required: [replicas]
              x-kubernetes-validations:
                - rule: self.min <= self.replicas
                  messageExpression: "'at least ' + string(self.min) + ' replicas'"
                  message: too few replicas
                - rule: self.replicas == oldSelf.replicas
                  message: replicas stay as they are
                - rule: "!oldSelf.hasValue() || oldSelf.value().min == self.min"
                  optionalOldSelf: true
                - rule: "!has(self.__namespace__) || self.__namespace__ != self.a__dash__b"
                  message: another namespace
                - rule: "!has(self.mode) || self.mode != 'Timed' || self.every >= duration('1m')"
                  fieldPath: .every
              properties:
                replicas:
                  type: integer
                min:
                  type: integer
                  default: 2
                namespace:
                  type: string
                a-b:
                  type: string
                  default: system
                mode:
                  type: string
                  enum: [Plain, Timed]
                every:
                  type: string
                  format: duration
                size:
                  x-kubernetes-int-or-string: true
                  anyOf: [{type: integer}, {type: string}]
                  x-kubernetes-validations:
                    - rule: "type(self) == int ? self < 10 : self.endsWith('%')"
                      message: under 10, or a share
                hosts:
                  type: array
                  items:
                    type: string
                    x-kubernetes-validations:
                      - rule: self.matches('^[a-z.]+$') || isIP(self)
                        message: a name or an address
                ports:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name]
                    properties:
                      name:
                        type: string
                      port:
                        type: integer
                        default: 80
                labels:
                  type: object
                  additionalProperties:
                    type: string
                    x-kubernetes-validations:
                      - rule: self.size() > 1
                        message: longer
                free:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
    - name: v0
      served: false
      storage: false
      schema:
        openAPIV3Schema:
          type: object
"#;

const WIDGET: &str = "apiVersion: example.com/v1
kind: Widget
metadata:
  name: one
  namespace: default
spec:
  replicas: 3
  size: 20%
  mode: Timed
  every: 90s
  hosts:
    - example.com
    - fd00::1
  ports:
    - name: web
    - name: api
      port: 81
  labels:
    app.kubernetes.io/name: web
  free:
    anything: [goes]
";

fn repo(widget: &str) -> Repo {
    let repo = Repo::new(&[
        ("clusters/one/root.yaml", ROOT),
        ("apps/widget.yaml", widget),
        ("crds/widgets.yaml", CRD),
    ]);
    repo.write("apps/kustomization.yaml", "resources: [widget.yaml]\n");
    repo
}

fn validate(repo: &Repo, more: &[&str]) -> (Ran, Value) {
    let ran = repo.run(&[&["validate", "--clusters=clusters", "--output=json"], more].concat());
    let out = serde_json::from_str(&ran.out)
        .unwrap_or_else(|error| panic!("{error}: {}{}", ran.out, ran.err));
    (ran, out)
}

/// Returns the rule, line and message of each finding for the widget.
fn findings(repo: &Repo, more: &[&str]) -> Vec<(String, u64, String)> {
    let (_, out) = validate(repo, more);
    let findings = out["findings"].as_array().unwrap().iter();
    let own = findings.filter(|one| {
        one["object"] == "Widget.example.com default/one" || one["file"] == "apps/widget.yaml"
    });
    let text = |one: &Value, key: &str| one[key].as_str().unwrap().to_owned();
    own.map(|one| {
        (
            text(one, "rule"),
            one["line"].as_u64().unwrap(),
            text(one, "message"),
        )
    })
    .collect()
}

const CRDS: &str = "--crd-location=crds";

#[test]
#[ignore = "needs kustomize"]
fn valid_objects_have_no_findings() {
    let (ran, out) = validate(&repo(WIDGET), &[CRDS, "--require-schemas"]);
    let widgets = out["findings"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|one| one["file"] == "apps/widget.yaml");
    assert_eq!(
        widgets.collect::<Vec<_>>(),
        Vec::<&Value>::new(),
        "{}",
        ran.err
    );
    assert_eq!(out["notEvaluated"], json!({}));
}

#[test]
#[ignore = "needs kustomize"]
fn violations_have_the_line_of_their_field() {
    let cases = [
        (
            "name: one\n  n",
            "name: forbidden\n  n",
            "crd-rule",
            1,
            "the object: this name is taken",
        ),
        // `min` has a default.
        (
            "replicas: 3",
            "replicas: 1",
            "crd-rule",
            6,
            "`spec`: at least 2 replicas",
        ),
        (
            "replicas: 3",
            "replicas: 3\n  namespace: system",
            "crd-rule",
            6,
            "`spec`: another namespace",
        ),
        (
            "every: 90s",
            "every: 30s",
            "crd-rule",
            10,
            "`spec.every`: failed rule: !has(self.mode) || self.mode != 'Timed' || self.every >= \
             duration('1m')",
        ),
        (
            "  every: 90s\n",
            "",
            "crd-rule",
            6,
            "`spec.every`: no such key: every evaluating rule: failed rule: !has(self.mode) || \
             self.mode != 'Timed' || self.every >= duration('1m')",
        ),
        (
            "size: 20%",
            "size: 20",
            "crd-rule",
            8,
            "`spec.size`: under 10, or a share",
        ),
        (
            "fd00::1",
            "'::ffff:1.2.3.4'",
            "crd-rule",
            13,
            "`spec.hosts.1`: a name or an address",
        ),
        (
            "name: web\n  free",
            "name: w\n  free",
            "crd-rule",
            19,
            "`spec.labels.app.kubernetes.io/name`: longer",
        ),
        (
            "name: api",
            "name: web",
            "schema",
            16,
            "`spec.ports.1`: duplicate item. A previous item has the same `name`.",
        ),
        (
            "mode: Timed",
            "mode: Other",
            "schema",
            9,
            "`spec.mode`: value is not one of \"Plain\" or \"Timed\"",
        ),
        (
            "size: 20%",
            "sise: 20%",
            "schema",
            6,
            "`spec`: Additional properties are not allowed ('sise' was unexpected)",
        ),
        (
            "replicas: 3",
            "min: 3",
            "schema",
            6,
            "`spec`: \"replicas\" is a required property",
        ),
    ];
    for (from, to, rule, line, message) in cases {
        let widget = WIDGET.replacen(from, to, 1);
        assert_ne!(widget, WIDGET, "{from}");
        assert_eq!(
            findings(&repo(&widget), &[CRDS]),
            [(rule.to_owned(), line, message.to_owned())],
            "{to}"
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn counts_unsupported_rules_and_reports_them_with_require_schemas() {
    let deep = format!("{}true{}", "(".repeat(5000), ")".repeat(5000));
    let long = format!("true{}", " && true".repeat(5000));
    for rule in [
        "cidr(self.mode).ip() == ip('::1')",
        "this is no CEL",
        "self.nothing.matches('(?=x)') || unknown",
        "'a'.matches('(?=x)')",
        &deep,
        &long,
    ] {
        let repo = repo(WIDGET);
        repo.write(
            "crds/widgets.yaml",
            &CRD.replace(
                "self.metadata.name != 'forbidden'",
                &Value::from(rule).to_string(),
            ),
        );
        let (ran, out) = validate(&repo, &[CRDS]);
        assert_eq!(
            out["notEvaluated"],
            json!({"example.com/v1 Widget": [rule]})
        );
        assert!(
            ran.err
                .contains("\n  1 CRD rule not supported: example.com/v1 Widget"),
            "{}",
            ran.err
        );
        assert_eq!(findings(&repo, &[CRDS]), []);
        let message = format!(
            "`flux inferadb` cannot evaluate a validation in the CustomResourceDefinition: {rule}"
        );
        assert_eq!(
            findings(&repo, &[CRDS, "--require-schemas"]),
            [("schema-missing".to_owned(), 1, message)]
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn prints_violations_as_text() {
    let ran = repo(&WIDGET.replace("replicas: 3", "replicas: 1")).run(&[
        "validate",
        "--clusters=clusters",
        CRDS,
    ]);
    assert_eq!(ran.code, 1);
    let line = "apps/widget.yaml:6: crd-rule: Widget.example.com default/one: `spec`: at least 2 \
                replicas [one]";
    assert!(ran.out.lines().any(|one| one == line), "{}", ran.out);
}

#[test]
#[ignore = "needs kustomize"]
fn reports_invalid_definitions() {
    let repo = repo(WIDGET);
    repo.write(
        "crds/widgets.yaml",
        &CRD.replace("openAPIV3Schema", "openAPISchema"),
    );
    let message = "invalid schema for version v1 in the CustomResourceDefinition of \
                   `crds/widgets.yaml`: `openAPIV3Schema` is missing";
    assert_eq!(
        findings(&repo, &[CRDS]),
        [("schema-missing".to_owned(), 1, message.to_owned())]
    );
    let ran = repo.run(&["validate", "--clusters=clusters", "--crd-location=nowhere"]);
    assert_eq!(ran.code, 2);
    assert!(ran.err.contains("cannot read `nowhere`"), "{}", ran.err);
}

/// Returns the rules that are not evaluated if the definition contains this one.
fn not_evaluated(rule: &str) -> Value {
    let repo = repo(WIDGET);
    repo.write(
        "crds/widgets.yaml",
        &CRD.replace(
            "self.metadata.name != 'forbidden'",
            &Value::from(rule).to_string(),
        ),
    );
    validate(&repo, &[CRDS]).1["notEvaluated"].clone()
}

#[test]
#[ignore = "needs kustomize"]
fn does_not_evaluate_expensive_rules() {
    let forty = format!("[{}]", ["1"; 40].join(","));
    let nested = |depth: usize, call: &str| {
        let open = format!("{forty}.{call}(x, ").repeat(depth);
        format!("{open}true{}", ")".repeat(depth))
    };
    let grown = format!(
        "'aaaaaaaaaa'{} != ''",
        ".replace('a', 'aaaaaaaaaa')".repeat(40)
    );
    let lists = format!(
        "{forty}.map(x, {forty}.map(y, {forty}.map(z, {forty}.map(w, {forty})))).size() > 0"
    );
    for rule in [
        &nested(7, "all"),
        &nested(7, "exists"),
        &format!("{}.size() > 0", nested(6, "map")),
        &grown,
        &lists,
    ] {
        assert_eq!(
            not_evaluated(rule),
            json!({"example.com/v1 Widget": [rule]})
        );
    }
    for rule in [
        &nested(2, "all"),
        "self.spec.hosts.all(a, self.spec.hosts.exists_one(b, a.size() == b.size()))",
        "'aaa'.replace('a', 'bb') == 'bbbbbb'",
    ] {
        assert_eq!(not_evaluated(rule), json!({}), "{rule}");
    }
}

#[test]
#[ignore = "needs kustomize"]
fn reports_rules_as_not_evaluated_if_no_thread_starts() {
    let repo = repo(&WIDGET.replace("replicas: 3", "replicas: 1"));
    let kustomize = repo.path().join("kustomize.sh");
    let script = format!(
        "#!/bin/sh\nulimit -S -v unlimited\nexec '{}' \"$@\"\n",
        test_support::program("kustomize").display()
    );
    repo.write("kustomize.sh", &script);
    std::fs::set_permissions(&kustomize, std::fs::Permissions::from_mode(0o755)).unwrap();
    // Less memory than the stack of one thread.
    let output = std::process::Command::new("sh")
        .args([
            "-c",
            "ulimit -S -v 240000 && exec \"$@\"",
            "sh",
            env!("CARGO_BIN_EXE_flux-inferadb"),
        ])
        .args(["validate", "--clusters=clusters", "--output=json", CRDS])
        .current_dir(repo.path())
        // Otherwise, glibc reserves 64 MB for each thread, and the small threads cannot always
        // start either.
        .env("MALLOC_ARENA_MAX", "1")
        .env("KUSTOMIZE", &kustomize)
        .env("FLUX_INFERADB_CACHE", repo.cache())
        .output()
        .unwrap();
    let out: Value = serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|error| panic!("{error}: {output:?}"));
    let rules = out["notEvaluated"]["example.com/v1 Widget"]
        .as_array()
        .unwrap_or_else(|| panic!("{out:#}"));
    assert_eq!(rules.len(), 9, "{rules:#?}");
}

#[test]
#[ignore = "needs kustomize"]
fn lists_the_allowed_values() {
    let repo = repo(&WIDGET.replace("mode: Timed", "mode: Other"));
    let with = |values: &str| {
        repo.write("crds/widgets.yaml", &CRD.replace("[Plain, Timed]", values));
        findings(&repo, &[CRDS])
    };
    let finding = |message: &str| {
        [(
            "schema".to_owned(),
            9,
            format!("`spec.mode`: value is not one of {message}"),
        )]
    };
    assert_eq!(with("[A, B, C, D]"), finding(r#""A", "B", "C" or "D""#));
    let many = r#""A", "B", "C", "D", "E", "F", "G", "H", "I", "J", "K", "L" or 1 more"#;
    assert_eq!(
        with("[A, B, C, D, E, F, G, H, I, J, K, L, M]"),
        finding(many)
    );
}

#[test]
#[ignore = "needs kustomize"]
fn kinds_cannot_contain_a_path() {
    let repo = repo(&WIDGET.replace("kind: Widget", "kind: ../secret/widget"));
    repo.write("schemas/secret/widget_v1.json", "no schema");
    let schemas = "--schema-location=schemas/x/{{.ResourceKind}}_{{.ResourceAPIVersion}}.json";
    repo.write("schemas/x/y", "");
    let (_, out) = validate(&repo, &[schemas]);
    assert!(
        out["withoutSchema"]["example.com/v1 ../secret/widget"] == 1,
        "{out:#}"
    );
}
