//! A small repository that follows all rules.

use crate::repo::Repo;

/// Options for the charts and schemas in the repository.
pub(crate) const OPTIONS: [&str; 2] = [CHARTS, SCHEMAS];
/// Gives all other kinds a schema that accepts everything.
pub(crate) const OTHER_KINDS: &str = "--schema-location=schemas/any{{.StrictSuffix}}.json";

const CHARTS: &str = "--chart-location=charts/{{.Chart}}-{{.Version}}";
const SCHEMAS: &str =
    "--schema-location=schemas/{{.Group}}/{{.ResourceKind}}_{{.ResourceAPIVersion}}.json";

pub(crate) const ROOT: &str = "apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: infra
  namespace: flux-system
spec:
  path: ./infra
  prune: true
  sourceRef:
    kind: GitRepository
    name: flux-system
  interval: 1h
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: apps
  namespace: flux-system
spec:
  path: ./apps
  prune: true
  dependsOn:
    - name: infra
  sourceRef:
    kind: GitRepository
    name: flux-system
  healthChecks:
    - apiVersion: apps/v1
      kind: Deployment
      namespace: web
      name: web
  postBuild:
    substituteFrom:
      - kind: ConfigMap
        name: settings
      - kind: Secret
        name: hidden
  interval: 1h
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: settings
  namespace: flux-system
data:
  REPLICAS: \"2\"
  HOST: example.com
---
apiVersion: v1
kind: Secret
metadata:
  name: hidden
  namespace: flux-system
stringData:
  TOKEN: s3cret
";

pub(crate) const INFRA: &str = "apiVersion: v1
kind: Namespace
metadata:
  name: web
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata:
  name: charts
  namespace: flux-system
spec:
  url: https://example.com/charts
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: proxy
  namespace: web
spec:
  chart:
    spec:
      chart: proxy
      version: 1.2.3
      sourceRef:
        kind: HelmRepository
        name: charts
        namespace: flux-system
  values:
    replicas: 2
    service:
      port: 80
  valuesFrom:
    - kind: ConfigMap
      name: proxy-values
  interval: 1h
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: proxy-values
  namespace: web
data:
  values.yaml: \"{}\"
---
apiVersion: cert-manager.io/v1
kind: ClusterIssuer
metadata:
  name: acme
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: public
  namespace: web
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: high
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: fast
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: default-deny
  namespace: web
spec:
  podSelector: {}
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata:
  name: chart
  namespace: flux-system
spec:
  ref:
    tag: 1.2.3
  layerSelector:
    mediaType: application/vnd.cncf.helm.chart.content.v1.tar+gzip
  interval: 1h
  url: oci://example.com/chart
";

pub(crate) const APPS: &str = "apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: web
spec:
  replicas: ${REPLICAS}
  template:
    spec:
      serviceAccountName: web
      priorityClassName: high
      imagePullSecrets:
        - name: registry
      containers:
        - name: web
          image: example.com/web:1.0.0
          envFrom:
            - secretRef:
                name: generated
            - configMapRef:
                name: optional
                optional: true
          env:
            - name: HOST
              value: ${HOST}
            - name: PASSWORD
              valueFrom:
                secretKeyRef:
                  name: pulled
                  key: password
      volumes:
        - name: tls
          secret:
            secretName: web-tls
    metadata: {labels: {app: web}}
  selector: {matchLabels: {app: web}}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: web
  namespace: web
---
apiVersion: v1
kind: Secret
metadata:
  name: registry
  namespace: web
stringData:
  token: ${TOKEN}
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: pulled
  namespace: web
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: web
  namespace: web
spec:
  secretName: web-tls
  issuerRef:
    kind: ClusterIssuer
    name: acme
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: web
  namespace: web
spec:
  parentRefs:
    - name: public
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data
  namespace: web
spec:
  storageClassName: fast
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Gi}}
";

pub(crate) const KUSTOMIZATION: &str = "resources:
  - all.yaml
secretGenerator:
  - name: generated
    namespace: web
    literals:
      - a=b
    options:
      disableNameSuffixHash: true
";

const SCHEMA: &str = r#"{"type": "object", "properties": {"apiVersion": {}, "kind": {}, "metadata": {}, "spec": {"type": "object",
    "required": ["template"], "additionalProperties": false, "properties": {"replicas": {"type": "integer"}, "selector": {}, "template": {}}}}}"#;

/// A repository with two clusters and no findings.
pub(crate) fn repo() -> Repo {
    Repo::new(&[
        ("clusters/one/all.yaml", ROOT),
        ("clusters/two/all.yaml", ROOT),
        ("infra/all.yaml", INFRA),
        ("apps/all.yaml", APPS),
        ("apps/kustomization.yaml", KUSTOMIZATION),
        ("schemas/apps/deployment_v1.json", SCHEMA),
        ("schemas/any-strict.json", "{}"),
        (
            "charts/proxy-1.2.3/Chart.yaml",
            "name: proxy\nversion: 1.2.3\n",
        ),
        (
            "charts/proxy-1.2.3/values.yaml",
            "replicas: 1\nservice:\n  port: 8080\n",
        ),
        (
            "charts/proxy-1.2.3/values.schema.json",
            r#"{"properties": {"replicas": {"type": "integer"}}}"#,
        ),
    ])
}

/// Returns the line in which `part` starts.
pub(crate) fn line_of(text: &str, part: &str) -> usize {
    let start = text.find(part).unwrap_or_else(|| panic!("no {part}"));
    text[..start].matches('\n').count() + 1
}
