//! The registry of rules. `flux inferadb validate --rules` and the table in
//! `docs/reference/offline-commands.md` are generated from it.
//!
//! CONTRIBUTING.md describes how to add a rule.

use super::references::ReferenceType;
use super::{
    Checker, Violation, api_versions, builds, chart_paths, charts, decryption, dependencies,
    dropped_files, helm_repositories, inclusion, kustomization_files, network_policies, order,
    ownership, patches, references, replicas, schemas, signatures, syntax, variables, versions,
    waivers,
};

/// A rule that objects must follow.
#[derive(Debug)]
pub struct Rule {
    /// The name of the rule in findings and waivers.
    pub id: &'static str,
    /// What must hold, as `--rules` prints it.
    pub requirement: &'static str,
    /// Whether clusters that work may break the rule: it is a matter of opinion, or the cluster may
    /// have what the repository lacks.
    pub is_strict: bool,
    /// Returns the violations.
    pub check: for<'c> fn(&Checker<'c>) -> Vec<Violation<'c>>,
}

impl Rule {
    pub(super) fn violations<'c>(&self, checker: &Checker<'c>) -> Vec<Violation<'c>> {
        (self.check)(checker)
    }
}

static RULES: &[Rule] = &[
    Rule {
        id: "build",
        requirement: "Kustomizations and rendered Helm releases build without errors",
        is_strict: false,
        check: builds::find_failures,
    },
    Rule {
        id: "offline",
        requirement: "Kustomizations and ResourceSets can be rendered without a cluster or the network",
        is_strict: true,
        check: builds::find_skipped,
    },
    Rule {
        id: "included",
        requirement: "A cluster includes each Flux Kustomization of the repository. Without `--strict`, \
             this is a warning",
        is_strict: false,
        check: inclusion::find_unreached,
    },
    Rule {
        id: "kustomization",
        requirement: "`kustomization.yaml` files contain only known fields, and no cluster's build is \
             empty. With `--strict`, no Kustomization's build is empty",
        is_strict: false,
        check: kustomization_files::find_mistakes,
    },
    Rule {
        id: "patch",
        requirement: "The `target` of each patch matches an object. This is a warning",
        is_strict: false,
        check: patches::find_unmatched,
    },
    Rule {
        id: "link",
        requirement: "Folders of manifests and charts have no symbolic links, which Flux leaves out. \
             Without `--strict`, this is a warning",
        is_strict: false,
        check: dropped_files::find_links,
    },
    Rule {
        id: "ignored",
        requirement: "Folders of manifests and charts have no files that `.sourceignore` or `spec.ignore` \
             exclude. This is a warning",
        is_strict: false,
        check: dropped_files::find_ignored,
    },
    Rule {
        id: "duplicate-object",
        requirement: "Kustomizations do not apply conflicting versions of an object, and only one \
             HelmRelease manages each Helm release. With `--strict`, only one Kustomization applies \
             each object",
        is_strict: false,
        check: ownership::find_conflicts,
    },
    Rule {
        id: "namespace",
        requirement: "Namespaced objects have a namespace. With `--strict`, that namespace must exist",
        is_strict: false,
        check: ownership::find_missing_namespaces,
    },
    Rule {
        id: "depends-on",
        requirement: "`dependsOn` names existing objects",
        is_strict: false,
        check: dependencies::find_missing,
    },
    Rule {
        id: "cycle",
        requirement: "`dependsOn` has no cycles",
        is_strict: false,
        check: dependencies::find_cycles,
    },
    Rule {
        id: "order",
        requirement: "In an empty cluster, nothing waits forever for a definition, a namespace, a Secret \
             or another object. Without `--strict`, this is a warning",
        is_strict: false,
        check: order::find_deadlocks,
    },
    Rule {
        id: "source",
        requirement: "Sources in `sourceRef`, `chartRef` and `include` exist. In multi-tenant clusters, \
             Flux objects refer to their own namespace only",
        is_strict: false,
        check: |checker| references::find_missing(checker, ReferenceType::Source),
    },
    Rule {
        id: "helm-repository",
        requirement: "A HelmRepository has `type: oci` if and only if its URL starts with `oci://`",
        is_strict: false,
        check: helm_repositories::find_wrong_types,
    },
    Rule {
        id: references::IN_USE,
        requirement: "A change deletes no object that another one refers to. Only `diff` checks this",
        is_strict: false,
        check: references::find_deleted,
    },
    Rule {
        id: "key",
        requirement: "Secrets and ConfigMaps of the repository have the keys that pods and HelmReleases \
             read",
        is_strict: false,
        check: references::find_missing_keys,
    },
    Rule {
        id: "decryption",
        requirement: "Flux decrypts all that SOPS has encrypted",
        is_strict: false,
        check: decryption::find_ciphertext,
    },
    Rule {
        id: "replicas",
        requirement: "A workload with an autoscaler or a Canary has no `replicas`, or 0",
        is_strict: false,
        check: replicas::find_contested,
    },
    Rule {
        id: "secret",
        requirement: "Referenced Secrets exist, or a known controller creates them",
        is_strict: true,
        check: |checker| references::find_missing(checker, ReferenceType::Secret),
    },
    Rule {
        id: "config-map",
        requirement: "Referenced ConfigMaps exist",
        is_strict: true,
        check: |checker| references::find_missing(checker, ReferenceType::ConfigMap),
    },
    Rule {
        id: "service-account",
        requirement: "Referenced ServiceAccounts exist",
        is_strict: true,
        check: |checker| references::find_missing(checker, ReferenceType::ServiceAccount),
    },
    Rule {
        id: "health-check",
        requirement: "Objects in `healthChecks` exist",
        is_strict: true,
        check: |checker| references::find_missing(checker, ReferenceType::HealthCheck),
    },
    Rule {
        id: "issuer",
        requirement: "Issuers of Certificates exist",
        is_strict: true,
        check: |checker| references::find_missing(checker, ReferenceType::Issuer),
    },
    Rule {
        id: "gateway",
        requirement: "Gateways of routes exist",
        is_strict: true,
        check: |checker| references::find_missing(checker, ReferenceType::Gateway),
    },
    Rule {
        id: "priority-class",
        requirement: "Priority classes of pods exist",
        is_strict: true,
        check: |checker| references::find_missing(checker, ReferenceType::PriorityClass),
    },
    Rule {
        id: "storage-class",
        requirement: "Storage classes of volume claims exist",
        is_strict: true,
        check: |checker| references::find_missing(checker, ReferenceType::StorageClass),
    },
    Rule {
        id: "variable-unused",
        requirement: "Variables are used by a Kustomization of at least one cluster",
        is_strict: true,
        check: variables::find_unused,
    },
    Rule {
        id: "variable-secret",
        requirement: "Variables from Secrets are substituted into Secrets only",
        is_strict: true,
        check: variables::find_exposed_secrets,
    },
    Rule {
        id: "image",
        requirement: "Container images have a digest, or a tag other than `latest`",
        is_strict: true,
        check: versions::find_unpinned_images,
    },
    Rule {
        id: "signature-policy",
        requirement: "Kyverno's image validating policies match at least one image of their cluster",
        is_strict: true,
        check: signatures::find_idle_policies,
    },
    Rule {
        id: "chart",
        requirement: "Helm charts are pinned to one version",
        is_strict: true,
        check: versions::find_unpinned_charts,
    },
    Rule {
        id: "chart-path",
        requirement: "Charts from Git or a bucket, and their files of values, are in the artifact of the \
             source",
        is_strict: false,
        check: chart_paths::find_missing,
    },
    Rule {
        id: "chart-value",
        requirement: "Each key in a HelmRelease's `spec.values` is known to the chart",
        is_strict: true,
        check: charts::find_unknown_values,
    },
    Rule {
        id: "chart-schema",
        requirement: "A HelmRelease's values match the chart's `values.schema.json`",
        is_strict: false,
        check: charts::find_invalid_values,
    },
    Rule {
        id: "deprecated-api",
        requirement: "Objects use no API version that the cluster's Kubernetes or Flux has removed. With \
             `--strict`, they use no deprecated one either",
        is_strict: false,
        check: api_versions::find_old,
    },
    Rule {
        id: "default-deny",
        requirement: "Namespaces have a network policy that denies ingress by default",
        is_strict: true,
        check: network_policies::find_open_namespaces,
    },
    Rule {
        id: "schema",
        requirement: "The cluster serves the kind of each object, and objects match its schema. The fields \
             of Flux's kinds are checked without schemas too",
        is_strict: false,
        check: schemas::find_invalid_objects,
    },
    Rule {
        id: "syntax",
        requirement: "CEL expressions and OCI digests in Flux's objects are well-formed",
        is_strict: false,
        check: syntax::find_errors,
    },
    Rule {
        id: "api-server",
        requirement: "Names, labels and annotations are valid, and objects of common built-in kinds pass \
             the API server's own validation",
        is_strict: false,
        check: schemas::find_refused_objects,
    },
    Rule {
        id: "crd-rule",
        requirement: "Custom resources satisfy the CEL rules of their CustomResourceDefinition",
        is_strict: false,
        check: schemas::find_broken_crd_rules,
    },
    Rule {
        id: "schema-missing",
        requirement: "Schemas are valid. With `--strict`, every kind has one. With `--require-schemas`, \
             every CEL rule can be evaluated too",
        is_strict: false,
        check: schemas::find_missing_schemas,
    },
];

static WAIVER: Rule = Rule {
    id: "waiver",
    requirement: "Waivers name an existing rule, give a reason, and waive at least one finding",
    is_strict: false,
    check: waivers::find_invalid,
};

/// Returns the built-in rules and `extra`, in the order in which they are checked.
pub(crate) fn all_rules(extra: &'static [Rule]) -> Vec<&'static Rule> {
    // `waiver` is last, as it checks the waivers that other rules used.
    RULES.iter().chain(extra).chain([&WAIVER]).collect()
}
