# Patches of a control-plane node, without `apiVersion`. `problem` is a part of the provider's error, and is missing if the API
# server starts. `talos` marks what Talos refuses when it writes the file. A patch without `kind` is for contract v1.13.

# Admission
- patch:
    kind: KubeAdmissionControlConfig
    name: PodSecurity
    configuration:
      defaults: { enforce: restricted, enforce-version: v1.30, warn: null }
      exemptions: { namespaces: [kube-system, a, a], runtimeClasses: [a.b, a.b], usernames: [A, A] }
- patch: { cluster: { apiServer: { admissionControl: [{ name: PodSecurity, configuration: { exemptions: { namespaces: [kube-system] } } }] } } }
- patch: { cluster: { apiServer: { admissionControl: [{ name: PodSecurity, configuration: { defaults: { warn: strict } } }] } } }
  problem: admissionControl[0].configuration.defaults.warn
- patch: { kind: KubeAdmissionControlConfig, name: PodSecurity, configuration: { defaults: { enforce: Restricted } } }
  problem: defaults.enforce
- patch: { kind: KubeAdmissionControlConfig, name: PodSecurity, configuration: { defaults: { audit-version: v1.36.8 } } }
  problem: defaults.audit-version
- patch: { kind: KubeAdmissionControlConfig, name: PodSecurity, configuration: { exemptions: { namespaces: ["team-*"] } } }
  problem: exemptions.namespaces[1]
- patch: { kind: KubeAdmissionControlConfig, name: PodSecurity, configuration: { exemptions: { usernames: [""] } } }
  problem: exemptions.usernames[0]
- patch: { kind: KubeAdmissionControlConfig, name: PodSecurity, configuration: { exemptions: { namespace: [a] } } }
  problem: exemptions.namespace
- patch: { kind: KubeAdmissionControlConfig, name: PodSecurity, configuration: { apiVersion: pod-security.admission.config.k8s.io/v2 } }
  problem: configuration.apiVersion
- patch: { kind: KubeAdmissionControlConfig, name: ResourceQuota, configuration: { limitedResources: [] } }
  problem: configuration.kind
- patch: { kind: KubeAPIServerConfig, extraArgs: { enable-admission-plugins: EventRateLimit } }
  problem: needs a configuration
- patch: { kind: KubeAPIServerConfig, extraArgs: { enable-admission-plugins: ImagePolicyWebhook } }
  problem: needs a configuration
- patch: { kind: KubeAPIServerConfig, extraArgs: { disable-admission-plugins: NodeRestriction } }
  problem: extraArgs.disable-admission-plugins
- patch:
    cluster:
      apiServer:
        extraArgs: { enable-admission-plugins: EventRateLimit }
        admissionControl:
          - name: EventRateLimit
            configuration: { apiVersion: eventratelimit.admission.k8s.io/v1alpha1, kind: Configuration, limits: [{ type: Server, qps: 5 }] }
  problem: limits[0].burst

# Audit
- patch:
    kind: KubeAuditPolicyConfig
    configuration:
      apiVersion: audit.k8s.io/v1
      kind: Policy
      omitStages: [RequestReceived]
      rules: [{ level: None, nonResourceURLs: ["/healthz*", "*"] }, { level: Request, resources: [{ group: "", resources: [pods] }] }]
- patch: { kind: KubeAuditPolicyConfig, configuration: { rules: [{ level: Metadata }] } }
  problem: configuration.apiVersion
- patch: { kind: KubeAuditPolicyConfig, configuration: { apiVersion: audit.k8s.io/v1beta1, kind: Policy, rules: [{ level: None }] } }
  problem: configuration.apiVersion
- patch: { kind: KubeAuditPolicyConfig, configuration: { apiVersion: audit.k8s.io/v1, kind: Policy, rules: [] } }
  problem: configuration.rules
- patch: { cluster: { apiServer: { auditPolicy: { apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{ level: metadata }] } } } }
  problem: auditPolicy.rules[0].level
- patch: { kind: KubeAuditPolicyConfig, configuration: { apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{ level: None, omitStages: [Done] }] } }
  problem: omitStages[0]
- patch: { kind: KubeAuditPolicyConfig, configuration: { apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{ level: None, verbs: get }] } }
  problem: a list of strings
- patch: { kind: KubeAuditPolicyConfig, configuration: { apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{ level: None, verb: [get] }] } }
  problem: rules[0].verb
  talos: true
- patch:
    kind: KubeAuditPolicyConfig
    configuration: { apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{ level: None, nonResourceURLs: ["/a*/b"] }] }
  problem: nonResourceURLs[0]
- patch:
    kind: KubeAuditPolicyConfig
    configuration: { apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{ level: None, nonResourceURLs: [/a], namespaces: [a] }] }
  problem: set only one of
- patch:
    kind: KubeAuditPolicyConfig
    configuration: { apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{ level: None, resources: [{ group: apps/v1 }] }] }
  problem: resources[0].group
- patch:
    kind: KubeAuditPolicyConfig
    configuration: { apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{ level: None, resources: [{ resourceNames: [a] }] }] }
  problem: resources[0].resources

# Authentication
- patch:
    kind: KubeAuthenticationConfig
    configuration:
      jwt:
        - issuer: { url: "https://127.0.0.1:1/a", audiences: [a, b], audienceMatchPolicy: MatchAny }
          claimMappings: { username: { claim: sub, prefix: "" }, extra: [{ key: example.com/a, valueExpression: claims.a }] }
- patch: { kind: KubeAuthenticationConfig, configuration: { anonymous: { enabled: false, conditions: [{ path: /livez }] } } }
  problem: anonymous.enabled
- patch: { kind: KubeAuthenticationConfig, configuration: { oidc: [] } }
  problem: configuration.oidc
- patch:
    kind: KubeAuthenticationConfig
    configuration: { jwt: [{ issuer: { url: "http://127.0.0.1:1", audiences: [a] }, claimMappings: { username: { expression: claims.sub } } }] }
  problem: issuer.url
- patch:
    kind: KubeAuthenticationConfig
    configuration: { jwt: [{ issuer: { url: "https://127.0.0.1:1", audiences: [a, b] }, claimMappings: { username: { expression: claims.sub } } }] }
  problem: MatchAny
- patch:
    kind: KubeAuthenticationConfig
    configuration: { jwt: [{ issuer: { url: "https://127.0.0.1:1", audiences: [a] }, claimMappings: { username: { claim: sub } } }] }
  problem: requires `prefix`
- patch: { kind: KubeAuthenticationConfig, configuration: { jwt: [{ issuer: { url: "https://127.0.0.1:1", audiences: [a] } }] } }
  problem: claimMappings.username
- patch:
    kind: KubeAuthenticationConfig
    configuration:
      jwt:
        - { issuer: { url: "https://127.0.0.1:1", audiences: [a] }, claimMappings: { username: { expression: claims.sub } } }
        - { issuer: { url: "https://127.0.0.1:1", audiences: [b] }, claimMappings: { username: { expression: claims.sub } } }
  problem: jwt[1].issuer.url

# Authorization
- patch: { kind: KubeAuthorizerConfig, name: second, type: RBAC }
  problem: the type `RBAC`
- patch: { cluster: { apiServer: { authorizationConfig: [{ name: rbac, type: Node }] } } }
  problem: the name `rbac`
- patch: { cluster: { apiServer: { authorizationConfig: [{ name: My_RBAC, type: RBAC }] } } }
  problem: authorizationConfig[0].name
- patch:
    kind: KubeAuthorizerConfig
    name: mine
    type: Webhook
    webhook: { timeout: 1m, subjectAccessReviewVersion: v1, failurePolicy: Deny, connectionInfo: { type: InClusterConfig } }
  problem: webhook.timeout
- patch:
    kind: KubeAuthorizerConfig
    name: mine
    type: Webhook
    webhook: { timeout: 3s, subjectAccessReviewVersion: v1, connectionInfo: { type: InClusterConfig } }
  problem: webhook.failurePolicy
- patch:
    kind: KubeAuthorizerConfig
    name: mine
    type: Webhook
    webhook: { timeout: 3s, subjectAccessReviewVersion: v1, failurePolicy: Deny, connectionInfo: { type: KubeConfigFile } }
  problem: connectionInfo.kubeConfigFile

# Encryption
- patch: { kind: KubeEtcdEncryptionConfig, config: { resources: [{ resources: [configmaps], providers: [{ identity: {} }] }] } }
- patch:
    kind: KubeEtcdEncryptionConfig
    config: { resources: [{ resources: [configmaps], providers: [{ aescbc: { keys: [{ name: a, secret: c2hvcnQ= }] } }] }] }
  problem: keys[0].secret
- patch: { kind: KubeEtcdEncryptionConfig, config: { resources: [{ resources: [configmaps] }] } }
  problem: resources[1].providers
