//! A change must not delete what other objects still refer to.

use super::{INCOMPLETE_OBJECTS, assert_reports, diff_with, fleet, kustomization};

const USERS: &str = "apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: x}
spec:
  template:
    spec:
      serviceAccountName: account
      containers: [{name: web, envFrom: [{secretRef: {name: login}}, {secretRef: {name: pulled}}]}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: web, namespace: x}
spec: {rules: [{backendRefs: [{name: backend}]}]}
";

const USED: &str = "{apiVersion: v1, kind: Secret, metadata: {name: login, namespace: x}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: account, namespace: x}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data, namespace: x}}
---
{apiVersion: v1, kind: Service, metadata: {name: backend, namespace: x}}
---
{apiVersion: external-secrets.io/v1, kind: ExternalSecret, metadata: {name: pulled, namespace: x}}
";

const FILES: [(&str, &str); 2] = [("apps/users.yaml", USERS), ("apps/used.yaml", USED)];

#[test]
#[ignore = "needs kustomize"]
fn names_the_users_of_a_deleted_object() {
    let repo = fleet("", &FILES);
    for (name, code, message) in [
        ("login", 1, "Deployment.apps x/web: needs Secret x/login"),
        ("account", 1, "needs ServiceAccount x/account"),
        ("data", 1, "needs PersistentVolumeClaim x/data"),
        ("backend", 1, "x/web: needs Service x/backend"),
        ("pulled", 0, "x/pulled, but the change removes what creates"),
    ] {
        let renaming = ("apps/used.yaml", &*format!("name: {name}"), "name: other");
        let ran = diff_with(&repo, renaming, &[INCOMPLETE_OBJECTS]);
        assert_reports(&ran, code, &["in-use", message]);
    }
}

#[test]
#[ignore = "needs kustomize"]
fn passes_if_the_object_stays_or_is_replaced() {
    let repo = fleet("", &FILES);
    let canary = "{apiVersion: flagger.app/v1beta1, kind: Canary, metadata: {name: web, namespace: \
                  x}, spec: {service: {name: backend}, targetRef: {name: web}}}";
    let service = "{apiVersion: v1, kind: Service, metadata: {name: backend, namespace: x}}";
    let passes = |edit| {
        let ran = diff_with(&repo, edit, &[INCOMPLETE_OBJECTS]);
        assert!(ran.code == 0 && !ran.out.contains(": in-use: "), "{ran:?}");
    };
    passes(("apps/used.yaml", service, canary));

    let renaming = ("apps/used.yaml", "name: login", "name: other");
    let waiver = "namespace: x, annotations: {waive.inferadb.com/in-use: created by hand}}";
    repo.write(
        "apps/users.yaml",
        &USERS.replacen("namespace: x}", waiver, 1),
    );
    passes(renaming);

    repo.write("apps/users.yaml", USERS);
    let apps = kustomization("apps", "./apps", "").replace("prune: true", "prune: false");
    repo.write("clusters/one/apps.yaml", &apps);
    repo.commit();
    passes(renaming);
}
