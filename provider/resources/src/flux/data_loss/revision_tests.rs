//! Pairs of folders, and the claims that a move from the first to the second loses.

use std::fs;

use serde_json::json;

use super::*;
use crate::flux::folder::Folder;
use crate::flux::model::FluxModel;

const TOP: &str = "a/kustomization.yaml";

const FILES: [(&str, &str); 9] = [
    ("base/kustomization.yaml", "resources: [all.yaml]"),
    (
        "base/all.yaml",
        "{kind: Namespace, metadata: {name: app}}\n---\n\
         {kind: PersistentVolumeClaim, metadata: {name: data, namespace: app}}",
    ),
    (
        "blue/kustomization.yaml",
        "{namespace: blue, resources: [../base]}",
    ),
    (
        "green/kustomization.yaml",
        "{namespace: green, resources: [../base]}",
    ),
    (
        "old/kustomization.yaml",
        "{namePrefix: old-, resources: [../blue]}",
    ),
    (
        "drop/kustomization.yaml",
        "{kind: Component, patches: [{path: drop.yaml}]}",
    ),
    (
        "drop/drop.yaml",
        "{$patch: delete, kind: PersistentVolumeClaim, metadata: {name: data}}",
    ),
    (
        "a/note.yaml",
        "{kind: ConfigMap, metadata: {name: note, namespace: blue}}",
    ),
    (
        "a/shop.yaml",
        "kind: Kustomization\nmetadata: {name: shop, namespace: flux-system}\n\
         spec: {path: shop, sourceRef: {name: flux-system}, components: [db]}",
    ),
];

fn revision(commit: &str, changed: &[(&str, &str)]) -> Revision {
    let root = tempfile::tempdir().unwrap();
    for (name, text) in FILES.iter().chain(changed) {
        let path = root.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
    Revision {
        commit: commit.to_owned(),
        digest: String::new(),
        objects: Folder::read(root.path(), "a").unwrap().objects,
    }
}

/// Returns a cluster at the commit `first`, whose root has applied these entries.
fn cluster(applied: &[&str]) -> Objects {
    let applier = |spec: Json, ids: &[&str]| {
        let entries: Vec<Json> = ids.iter().map(|id| json!({"id": id})).collect();
        json!({
            "metadata": {"namespace": "flux-system"},
            "spec": spec,
            "status": {"inventory": {"entries": entries}},
        })
    };
    let source = |name| json!({"kind": "GitRepository", "name": name});
    let root = json!({"path": "a", "prune": true, "sourceRef": source("pinned")});
    let shop =
        json!({"path": "shop", "prune": true, "sourceRef": source(ROOT), "components": ["db"]});
    let mut live = vec![
        (root_id(), applier(root, applied)),
        (
            Id::of_flux(KUSTOMIZATION, "shop"),
            applier(shop, &["_shop__Namespace"]),
        ),
        (
            Id::of_flux(GIT_SOURCE, "pinned"),
            json!({"spec": {"ref": {"commit": "first"}}}),
        ),
    ];
    let claims = [
        "blue/data",
        "blue/own",
        "blue/old-data",
        "green/data",
        "shop/data",
        "far/data",
    ];
    for (namespace, name) in claims.iter().filter_map(|claim| claim.split_once('/')) {
        live.push((Id::new(CLAIM.name, namespace, name), json!({})));
    }
    let parse = |(id, object)| (id, serde_json::from_value(object).unwrap());
    live.into_iter().map(parse).collect()
}

fn lost(applied: &[&str], before: Option<&str>, after: &[(&str, &str)]) -> String {
    let model = FluxModel {
        url: "https://example.com/a".into(),
        branch: "main".into(),
        path: "a".into(),
        ..FluxModel::default()
    };
    let before = before.map(|text| revision("first", &[(TOP, text)]));
    let change = Change {
        sync: &Target::of(&model).unwrap(),
        before: before.as_ref(),
        after: Some(&revision("second", after)),
        accepted: BTreeSet::new(),
        accepted_before: BTreeSet::new(),
    };
    Vec::from_iter(change.losses(&cluster(applied)).into_keys()).join(" ")
}

const COLORS: [&str; 5] = [
    "_blue__Namespace",
    "blue_data__PersistentVolumeClaim",
    "blue_note__ConfigMap",
    "_green__Namespace",
    "green_data__PersistentVolumeClaim",
];

#[test]
fn each_overlay_of_one_base_has_its_own_claims() {
    let both = "resources: [../blue, ../green, note.yaml]";
    let note = "patches: [{patch: '{$patch: delete, kind: ConfigMap, metadata: {name: note}}'}]";
    for (after, claims) in [
        ("resources: [../green, ../blue]", ""),
        (
            &format!("{both}\nlabels: [{{pairs: {{a: b}}}}]\n{note}"),
            "",
        ),
        ("resources: [../blue]", "green/data"),
        ("resources: [../green]", "blue/data blue/old-data blue/own"),
        ("resources: [../old, ../green]", "blue/data"),
        (
            &format!("{both}\ncomponents: [../drop]"),
            "blue/data green/data",
        ),
    ] {
        for before in [Some(both), None] {
            assert_eq!(lost(&COLORS, before, &[(TOP, after)]), claims, "{after}");
        }
    }
}

#[test]
fn a_remote_base_has_the_objects_that_nothing_else_explains() {
    let with = |version| format!("resources: [../green, 'https://example.com/x?ref={version}']");
    let applied = [&COLORS[3..], &["_far__Namespace"]].concat();
    let lost = |after: &str| lost(&applied, Some(&with("v1")), &[(TOP, after)]);
    assert_eq!(lost(&with("v2")), "");
    assert_eq!(lost("resources: [../green]"), "far/data");
    assert_eq!(lost("resources: ['https://example.com/x']"), "green/data");
}

#[test]
fn a_layer_loses_its_claims_with_its_path_or_a_component() {
    let plain = "resources: [shop.yaml]";
    let patched =
        |patch| format!("{plain}\npatches: [{{target: {{name: shop}}, patch: '{patch}'}}]");
    let shop = FILES[8].1;
    let deleting = "patches: [{patch: '$patch: delete', target: {kind: Namespace}}], path";
    for (top, shop, is_lost) in [
        (plain, &*shop.replace("[db]", "[cache, db]"), false),
        (plain, &shop.replace("[db]", "[]"), true),
        (plain, &shop.replace("path", "namePrefix: new-, path"), true),
        (plain, &shop.replace("path", deleting), true),
        (
            &patched("[{op: add, path: /spec/wait, value: true}]"),
            shop,
            false,
        ),
        (
            &patched("[{op: replace, path: /spec/path, value: b}]"),
            shop,
            true,
        ),
        (
            &patched("{kind: Kustomization, spec: {path: b}}"),
            shop,
            true,
        ),
        (
            &format!("{plain}\ntransformers: ['kind: PrefixTransformer']"),
            shop,
            true,
        ),
    ] {
        for before in [Some(plain), None] {
            let applied = ["flux-system_shop_kustomize.toolkit.fluxcd.io_Kustomization"];
            let lost = lost(&applied, before, &[(TOP, top), ("a/shop.yaml", shop)]);
            assert_eq!(lost == "shop/data", is_lost, "{top}\n{shop}");
        }
    }
}
