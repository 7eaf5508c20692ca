//! Generates a repository with the structure of many public ones: one cluster with a Kustomization
//! for each app. A patch in the cluster's Kustomization adds defaults to all of their HelmReleases.

use std::fmt::Write as _;

use crate::repository::Repository;

const APPS_PER_NAMESPACE: usize = 10;

const CLUSTER: &str = r"apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: apps, namespace: flux-system}
spec:
  interval: 1h
  path: ./flux/apps
  prune: true
  sourceRef: {kind: GitRepository, name: flux-system}
  patches:
  - target: {kind: Kustomization, group: kustomize.toolkit.fluxcd.io}
    patch: |
      apiVersion: kustomize.toolkit.fluxcd.io/v1
      kind: Kustomization
      metadata: {name: any}
      spec:
        patches:
        - target: {kind: HelmRelease}
          patch: |
            apiVersion: example.com/v2
            kind: HelmRelease
            metadata: {name: any}
            spec:
              install: {crds: CreateReplace}
              upgrade: {crds: CreateReplace, remediation: {retries: 3}}
";

const KUSTOMIZATION: &str = r"apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: <app>
spec:
  interval: 1h
  path: ./flux/apps/<namespace>/<app>/app
  prune: true
  sourceRef:
    kind: GitRepository
    name: flux-system
    namespace: flux-system
  targetNamespace: <namespace>
  postBuild:
    substitute:
      APP: <app>
";

/// The API group is not that of Flux, as flate would download the chart.
const RELEASE: &str = r"apiVersion: example.com/v2
kind: HelmRelease
metadata:
  name: <app>
spec:
  interval: 1h
  chartRef:
    kind: OCIRepository
    name: <app>
  values:
    controllers:
      <app>:
        replicas: 1
        strategy: RollingUpdate
        annotations:
          reloader.example.com/auto: 'true'
        containers:
          app:
            image:
              repository: registry.example.com/<app>
              tag: 1.2.3
            env:
              TZ: Europe/Berlin
              APP__PORT: &port 8080
              APP__LOG_LEVEL: info
            envFrom:
              - secretRef:
                  name: '${APP}-secret'
            probes:
              liveness: &probe
                enabled: true
                custom: true
                spec:
                  httpGet:
                    path: /healthz
                    port: *port
                  periodSeconds: 10
              readiness: *probe
            securityContext:
              allowPrivilegeEscalation: false
              readOnlyRootFilesystem: true
              capabilities: {drop: [ALL]}
            resources:
              requests: {cpu: 10m, memory: 64Mi}
              limits: {memory: 512Mi}
    service:
      app:
        ports:
          http:
            port: *port
    route:
      app:
        hostnames: ['${APP}.example.com']
        parentRefs:
          - name: internal
            namespace: network
    persistence:
      config:
        existingClaim: '${APP}'
      tmp:
        type: emptyDir
";

const SOURCE: &str = r"apiVersion: example.com/v1
kind: OCIRepository
metadata:
  name: <app>
spec:
  interval: 1h
  url: oci://registry.example.com/charts/app
  ref:
    tag: 4.5.6
";

const SECRET: &str = r"apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: <app>
spec:
  secretStoreRef:
    kind: ClusterSecretStore
    name: vault
  target:
    name: <app>-secret
  dataFrom:
    - extract:
        key: <app>
";

/// Creates a repository with that many apps.
pub(crate) fn create(apps: usize) -> Repository {
    let mut files = vec![(
        "flux/clusters/home/apps.yaml".to_owned(),
        CLUSTER.to_owned(),
    )];
    let apps: Vec<String> = (1..=apps).map(|number| format!("app-{number}")).collect();
    for (number, apps) in apps.chunks(APPS_PER_NAMESPACE).enumerate() {
        let namespace = format!("team-{}", number + 1);
        let mut list = format!("namespace: {namespace}\nresources:\n  - namespace.yaml\n");
        for app in apps {
            let _ = writeln!(list, "  - {app}/ks.yaml");
            let folder = format!("flux/apps/{namespace}/{app}");
            let mut add = |path: &str, text: &str| {
                files.push((
                    format!("{folder}/{path}"),
                    text.replace("<app>", app)
                        .replace("<namespace>", &namespace),
                ));
            };
            add("ks.yaml", KUSTOMIZATION);
            add(
                "app/kustomization.yaml",
                "resources:\n  - externalsecret.yaml\n  - helmrelease.yaml\n  - ocirepository.yaml\n",
            );
            add("app/helmrelease.yaml", RELEASE);
            add("app/ocirepository.yaml", SOURCE);
            add("app/externalsecret.yaml", SECRET);
        }
        files.push((format!("flux/apps/{namespace}/kustomization.yaml"), list));
        let object = format!("apiVersion: v1\nkind: Namespace\nmetadata:\n  name: {namespace}\n");
        files.push((format!("flux/apps/{namespace}/namespace.yaml"), object));
    }
    Repository::new(
        files
            .into_iter()
            .map(|(path, text)| (path, text.into_bytes())),
    )
}
