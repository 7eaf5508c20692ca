//! Network access that a change opens or closes. The test `network_equality` covers the semantics
//! of policies.

use super::kustomization;
use crate::repo::Repo;

fn namespace(name: &str, labels: &str) -> String {
    format!(
        "apiVersion: v1\nkind: Namespace\nmetadata: {{name: {name}, labels: {{{labels}}}}}\n---\n"
    )
}

fn deployment(namespace: &str, name: &str, app: &str) -> String {
    let pod = format!(
        "{{metadata: {{labels: {{app: {app}}}}}, spec: {{containers: [{{name: main, image: \
         'a:1', ports: [{{name: metrics, containerPort: 8082}}]}}]}}}}"
    );
    format!(
        "apiVersion: apps/v1\nkind: Deployment\n\
         metadata: {{name: {name}, namespace: {namespace}}}\nspec: {{template: {pod}}}\n---\n"
    )
}

fn policy(namespace: &str, name: &str, spec: &str) -> String {
    format!(
        "apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\n\
         metadata: {{name: {name}, namespace: {namespace}}}\nspec: {spec}\n---\n"
    )
}

fn cilium_policy(name: &str, rules: &str) -> String {
    format!(
        "apiVersion: cilium.io/v2\nkind: CiliumNetworkPolicy\nmetadata: {{name: {name}, namespace: shop}}\nspec:\n  endpointSelector: {{matchLabels: {{app: api}}}}\n  {rules}\n---\n"
    )
}

const DENY: &str = "{podSelector: {}, policyTypes: [Ingress, Egress]}";
const SCRAPE: &str = "{podSelector: {matchLabels: {app: api}}, ingress: [{from: \
                      [{namespaceSelector: {matchLabels: {team: ops}}, podSelector: {matchLabels: \
                      {app: prometheus}}}], ports: [{port: metrics}]}]}";

/// Commits a cluster in which `shop` denies everything and `monitoring` nothing, with more objects
/// in `apps/more.yaml`.
fn repo(more: &str) -> Repo {
    let from = "  postBuild: {substituteFrom: [{kind: Secret, name: s}]}\n";
    let secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: s, namespace: flux-system}\n\
                  stringData: {CIDR: 198.51.100.0/24, PORT: '4711', WORD: hunter}\n";
    let repo = Repo::new(&[
        (
            "clusters/one/all.yaml",
            &format!("{}---\n{secret}", kustomization("apps", "./apps", from)),
        ),
        (
            "apps/namespaces.yaml",
            &(namespace("shop", "") + &namespace("monitoring", "team: ops")),
        ),
        (
            "apps/shop.yaml",
            &(deployment("shop", "api", "api") + &deployment("shop", "db", "db")),
        ),
        (
            "apps/prometheus.yaml",
            &deployment("monitoring", "prometheus", "prometheus"),
        ),
        ("apps/deny.yaml", &policy("shop", "deny", DENY)),
        ("apps/more.yaml", more),
    ]);
    repo.commit();
    repo
}

/// Returns the lines about the network.
fn access(repo: &Repo, options: &[&str]) -> Vec<String> {
    let ran = repo.run(&[&["diff", "HEAD", super::INCOMPLETE_OBJECTS], options].concat());
    assert_eq!(ran.code, 0, "{}", ran.err);
    let starts = [
        "  opens ",
        "  closes ",
        "  network: ",
        "- **opens",
        "- **closes",
        "- network: ",
    ];
    ran.out
        .lines()
        .filter(|line| starts.iter().any(|start| line.starts_with(start)))
        .map(|line| line.trim().to_owned())
        .collect()
}

/// Returns the lines for new objects.
fn access_with(objects: &str) -> Vec<String> {
    let repo = repo("");
    repo.write("apps/more.yaml", objects);
    access(&repo, &[])
}

#[test]
#[ignore = "needs kustomize"]
fn shows_what_a_policy_opens_and_closes() {
    let repo = repo("");
    repo.write("apps/more.yaml", &policy("shop", "scrape", SCRAPE));
    assert_eq!(
        access(&repo, &[]),
        ["opens   monitoring/prometheus → shop/api  TCP 8082"]
    );
    assert_eq!(
        access(&repo, &["--output", "markdown"]),
        ["- **opens** `monitoring/prometheus` → `shop/api`: TCP 8082"]
    );
    repo.commit();
    repo.remove("apps/more.yaml");
    assert_eq!(
        access(&repo, &[]),
        ["closes  monitoring/prometheus → shop/api  TCP 8082"]
    );
}

#[test]
#[ignore = "needs kustomize"]
fn needs_both_ends_to_allow_a_connection() {
    let ingress = policy(
        "shop",
        "db",
        "{podSelector: {matchLabels: {app: db}}, ingress: [{from: [{podSelector: {}}], ports: \
         [{port: 5000, endPort: 6000}]}]}",
    );
    let egress = cilium_policy(
        "api",
        "egress: [{toEndpoints: [{matchLabels: {'k8s:app': db}}], toPorts: [{ports: [{port: \
         '5432'}]}]}]",
    );
    assert_eq!(access_with(&ingress), [""; 0]);
    assert_eq!(
        access_with(&(ingress + &egress)),
        ["opens   shop/api → shop/db  TCP 5432"]
    );
}

#[test]
#[ignore = "needs kustomize"]
fn summarizes_a_default_deny() {
    let repo = repo("");
    repo.remove("apps/deny.yaml");
    let expected = [
        "opens   internet, API server, other nodes, all pods (except those in shop) → all pods \
         in shop  all ports",
        "opens   all pods in shop → everything  all ports",
    ];
    assert_eq!(access(&repo, &[]), expected);
    let each = access(&repo, &["--connections"]);
    assert_eq!(each.len(), 48);
    assert!(
        each.contains(&"opens   other pods in shop → own node  all ports".to_owned()),
        "{each:#?}"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn follows_labels_of_pods_and_namespaces() {
    let repo = repo(&policy("shop", "scrape", SCRAPE));
    repo.write(
        "apps/shop.yaml",
        &(deployment("shop", "api", "db")
            + &deployment("shop", "db", "db")
            + &deployment("shop", "new", "api")),
    );
    let expected = [
        "opens   monitoring/prometheus → shop/new  TCP 8082",
        "closes  monitoring/prometheus → shop/api  TCP 8082",
    ];
    assert_eq!(access(&repo, &[]), expected);
    repo.commit();
    repo.write(
        "apps/namespaces.yaml",
        &(namespace("shop", "") + &namespace("monitoring", "team: dev")),
    );
    assert_eq!(
        access(&repo, &[]),
        ["closes  monitoring/prometheus → shop/new  TCP 8082"]
    );
    repo.commit();
    repo.write(
        "apps/prometheus.yaml",
        &deployment("monitoring", "prometheus", "prometheus").replace("a:1", "a:2"),
    );
    assert_eq!(access(&repo, &[]), [""; 0]);
}

#[test]
#[ignore = "needs kustomize"]
fn represents_pods_that_are_not_in_the_repository() {
    let spec = SCRAPE
        .replace("app: api", "app: cache")
        .replace("team: ops", "team: edge");
    assert_eq!(
        access_with(&policy("shop", "p", &spec)),
        ["opens   {team=edge}/{app=prometheus} → shop/{app=cache}  TCP metrics"]
    );
    let egress = policy(
        "monitoring",
        "p",
        "{podSelector: {}, policyTypes: [Egress], egress: [{ports: [{port: 9090}]}]}",
    );
    let repo = repo(&egress);
    repo.write(
        "apps/scrape.yaml",
        &policy("shop", "p", &SCRAPE.replace("app: api", "app: cache")),
    );
    assert_eq!(
        access(&repo, &[]),
        ["network: not evaluated: the numbers of named ports in shop/{app=cache}"]
    );
}

#[test]
#[ignore = "needs kustomize"]
fn names_peers_that_are_not_pods() {
    let rules = "egress: [{toCIDRSet: [{cidr: 0.0.0.0/0, except: [10.0.0.0/8]}], toPorts: [{ports: [{port: '443', protocol: TCP}]}]}, {toEntities: [host, remote-node]}]\n  egressDeny: [{toPorts: [{ports: [{port: '22', protocol: TCP}]}]}]";
    let expected = [
        "opens   shop/api → internet (except 10.0.0.0/8)  TCP 443",
        "opens   shop/api → API server, nodes  all ports except TCP 22",
    ];
    assert_eq!(access_with(&cilium_policy("p", rules)), expected);
}

#[test]
#[ignore = "needs kustomize"]
fn an_empty_rule_allows_in_one_kind_only() {
    assert_eq!(access_with(&cilium_policy("p", "egress: [{}]")), [""; 0]);
    let open = policy(
        "shop",
        "p",
        "{podSelector: {matchLabels: {app: api}}, egress: [{}]}",
    );
    assert_eq!(
        access_with(&open),
        [
            "opens   shop/api → internet, API server, nodes, all pods (except those in shop)  \
             all ports"
        ]
    );
}

#[test]
#[ignore = "needs kustomize"]
fn a_new_namespace_closes_nothing() {
    let web = policy(
        "blog",
        "web",
        "{podSelector: {matchLabels: {app: web}}, ingress: [{from: [{ipBlock: {cidr: \
         0.0.0.0/0}}], ports: [{port: 80}]}]}",
    );
    let objects = [
        namespace("blog", ""),
        deployment("blog", "web", "web"),
        policy("blog", "deny", DENY),
        web,
    ]
    .concat();
    assert_eq!(
        access_with(&objects),
        [
            "opens   internet → blog/web  TCP 80",
            "opens   own node → all pods in blog  all ports"
        ]
    );
}

#[test]
#[ignore = "needs kustomize"]
fn an_orphaned_policy_stays_in_effect() {
    let repo = repo("");
    let annotation = "namespace: shop, annotations: {kustomize.toolkit.fluxcd.io/prune: disabled}";
    repo.write(
        "apps/deny.yaml",
        &policy("shop", "deny", DENY).replace("namespace: shop", annotation),
    );
    repo.commit();
    repo.remove("apps/deny.yaml");
    assert_eq!(access(&repo, &[]), [""; 0]);
}

#[test]
#[ignore = "needs kustomize"]
fn says_what_it_does_not_evaluate() {
    let objects = [
        cilium_policy(
            "names",
            "egress: [{toFQDNs: [{matchName: example.com}], toPorts: [{ports: [{port: '443'}]}]}]",
        ),
        cilium_policy(
            "http",
            "ingress: [{fromEntities: [world], toPorts: [{ports: [{port: '80', protocol: TCP}], \
             rules: {http: [{method: GET}]}}]}]",
        ),
        cilium_policy(
            "mixed",
            "egress: [{toEntities: [world], toCIDR: [10.0.0.0/8]}]",
        ),
        deployment("shop", "agent", "agent")
            .replace("spec: {containers", "spec: {hostNetwork: true, containers"),
    ];
    let expected = [
        "opens   internet → shop/api  TCP 80",
        "network: Deployment shop/agent now uses the host network, so it has the access of nodes",
        "network: CiliumNetworkPolicy shop/mixed is invalid and does not take effect: a rule \
         combines different kinds of peers",
        "network: not evaluated: L7 rules in CiliumNetworkPolicy shop/http",
        "network: not evaluated: toFQDNs in CiliumNetworkPolicy shop/names",
    ];
    assert_eq!(access_with(&objects.concat()), expected);
}

#[test]
#[ignore = "needs kustomize"]
fn reveals_no_secrets() {
    let repo = repo("");
    let rules = "egress:\n    - toCIDR: ['${CIDR}', 192.0.2.0/24]\n    - toEndpoints: [{matchLabels: {app: '${WORD}', io.kubernetes.pod.namespace: monitoring}}]\n    - toEntities: [host]\n      toPorts: [{ports: [{port: '${PORT}'}]}]";
    repo.write("apps/more.yaml", &cilium_policy("p", rules));
    for options in [["--output", "markdown"], ["--connections", "--no-cache"]] {
        let ran = repo.run(&[&["diff", "HEAD"], options.as_slice()].concat());
        assert!(
            ["198.51", "4711", "hunter"]
                .iter()
                .all(|secret| !ran.out.contains(secret)),
            "{}",
            ran.out
        );
    }
    let expected = [
        "opens   shop/api → 192.0.2.0/24  all ports",
        "network: not evaluated: values from Secrets in CiliumNetworkPolicy shop/p",
    ];
    assert_eq!(access(&repo, &[]), expected);
}

#[test]
#[ignore = "needs kustomize"]
fn survives_malformed_and_huge_policies() {
    let specs = [
        "7",
        "{podSelector: []}",
        "{ingress: {a: b}}",
        "{ingress: [{ports: [{port: 70000}, {port: -1, endPort: x}]}]}",
        "{ingress: [{from: [{ipBlock: {cidr: 10.0.0.0/33}}]}]}",
        "{podSelector: {matchExpressions: [{key: a, operator: In}]}}",
    ];
    let policies: String = specs
        .iter()
        .enumerate()
        .map(|(index, spec)| policy("monitoring", &format!("p{index}"), spec))
        .collect();
    let lines = access_with(&policies);
    assert_eq!(
        lines
            .iter()
            .filter(|line| line.contains(" is invalid "))
            .count(),
        specs.len(),
        "{lines:#?}"
    );
    let values: Vec<String> = (0..6000).map(|index| format!("v{index}")).collect();
    let huge = format!(
        "{{podSelector: {{matchExpressions: [{{key: a, operator: In, values: [{}]}}]}}}}",
        values.join(",")
    );
    assert_eq!(
        access_with(&policy("shop", "p", &huge)),
        ["network: not evaluated: the cluster has too many workloads or rules"]
    );
    let evil = SCRAPE.replace("app: api", r#"app: "\e[31m\n::error::""#);
    let expected = r"opens   monitoring/prometheus → shop/{app=\u{1b}[31m\n::error::}  TCP metrics";
    assert_eq!(access_with(&policy("shop", "p", &evil)), [expected]);
}

#[test]
#[ignore = "needs kustomize"]
fn does_not_guess_which_of_two_values_of_a_label_cilium_keeps() {
    let allow = |labels: &str| {
        cilium_policy(
            "in",
            &format!("ingress: [{{fromEndpoints: [{{matchLabels: {{{labels}}}}}]}}]"),
        )
    };
    let note =
        "network: not evaluated: one label with and without `any:` in CiliumNetworkPolicy shop/in";
    assert_eq!(access_with(&allow("app: db, 'any:app': api")), [note]);
    assert_eq!(
        access_with(&allow("app: db, 'any:app': db")),
        access_with(&allow("app: db"))
    );
    // The policy may allow what another change opens or closes.
    let repo = repo(&allow("app: db, 'any:app': api"));
    repo.remove("apps/deny.yaml");
    assert!(access(&repo, &[]).contains(&note.to_owned()));
}
