//! An app lists the hosts that it may reach. `make test-egress` runs the policies with Cilium.

use serde_json::json;

use super::shop;

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn no_policy_of_the_app_reaches_another_host() {
    let user = shop("--postgres --egress API.example.org,*.example.net:587");
    let objects = user.objects("qa-fra1");
    let rules = &objects.get("CiliumNetworkPolicy", "egress-hosts")["spec"]["egress"];
    let ports = |port: &str| json!([{ "ports": [{ "port": port, "protocol": "TCP" }] }]);
    assert_eq!(
        json!([rules[1], rules[2]]),
        json!([
            { "toFQDNs": [{ "matchName": "api.example.org" }], "toPorts": ports("443") },
            { "toFQDNs": [{ "matchPattern": "*.example.net" }], "toPorts": ports("587") },
        ])
    );
    let own = objects.0.iter();
    for object in own.filter(|it| it["metadata"]["namespace"] == "shop") {
        let text = object["spec"]["egress"].to_string();
        assert!(
            !text.contains("world") && !text.contains("ipBlock"),
            "{object}"
        );
    }

    let policies = [
        (
            "networking.k8s.io/v1",
            "NetworkPolicy",
            "podSelector: {}, egress: [{}]",
        ),
        (
            "networking.k8s.io/v1",
            "NetworkPolicy",
            "podSelector: {}, egress: [{to: [{ipBlock: {cidr: 192.0.2.0/24}}]}]",
        ),
        (
            "cilium.io/v2",
            "CiliumNetworkPolicy",
            "endpointSelector: {}, egress: [{toEntities: [world]}]",
        ),
        (
            "cilium.io/v2",
            "CiliumNetworkPolicy",
            "endpointSelector: {}, egress: [{toEntities: [kube-apiserver]}]",
        ),
    ];
    let policies = policies.iter().enumerate().map(|(index, (version, kind, spec))| {
        format!("---\n{{apiVersion: {version}, kind: {kind}, metadata: {{name: own-{index}}}, spec: {{{spec}}}}}\n")
    });
    user.add_manifests("shop", "own.yaml", &policies.collect::<String>());
    let out = user.validate().out;
    let is_refused = |index| {
        let mut lines = out.lines();
        lines.any(|it| {
            it.contains(&format!("shop/own-{index}")) && it.contains("`apps.shop.egress`")
        })
    };
    assert_eq!(
        [0, 1, 2, 3].map(is_refused),
        [true, true, true, false],
        "{out}"
    );
    assert_eq!(out.matches(": app: ").count(), 3, "{out}");

    user.refuses(r#"qa --set apps.shop.egress=["a.example:70000"]"#, "65535");
    user.refuses(
        r#"qa --set apps.shop.egress=["192.0.2.1"]"#,
        "apps.shop.egress",
    );
    user.refuses(
        "qa --set apps.shop.cluster_admin=true",
        "can remove this limit",
    );
}
