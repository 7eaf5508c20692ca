//! What happens to a claim depends on its volume and its StorageClass.

use super::{assert_reports, diff_with, fleet};

const FILE: &str = "apps/claim.yaml";

fn claim(spec: &str) -> String {
    format!(
        "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {{name: data, namespace: x}}\n\
         spec: {{accessModes: [ReadWriteOnce], resources: {{requests: {{storage: 1Gi}}}}, {spec}}}\n"
    )
}

fn volume(spec: &str) -> String {
    format!(
        "apiVersion: v1\nkind: PersistentVolume\nmetadata: {{name: share}}\n\
         spec: {{nfs: {{server: nas, path: /a}}, {spec}}}\n"
    )
}

fn class(more: &str) -> String {
    format!(
        "apiVersion: storage.k8s.io/v1\nkind: StorageClass\nprovisioner: example.com/disk\n\
         metadata: {{name: disk, annotations: {{storageclass.kubernetes.io/is-default-class: 'true'}}}}\n\
         {more}\n"
    )
}

#[test]
#[ignore = "needs kustomize"]
fn retained_data_is_not_certainly_lost() {
    let named = "storageClassName: '', volumeName: share";
    let policy = |policy: &str| volume(&format!("persistentVolumeReclaimPolicy: {policy}"));
    for (spec, storage, label) in [
        (named, policy("Retain"), "DELETED, MAY LOSE DATA"),
        (named, policy("Delete"), "DELETED WITH ITS DATA"),
        (
            "",
            volume("claimRef: {name: data, namespace: x}"),
            "DELETED, MAY LOSE DATA",
        ),
        ("", class("reclaimPolicy: Retain"), "DELETED, MAY LOSE DATA"),
        (
            "storageClassName: other",
            class("reclaimPolicy: Retain"),
            "DELETED WITH ITS DATA",
        ),
    ] {
        let repo = fleet("", &[(FILE, &claim(spec)), ("apps/storage.yaml", &storage)]);
        repo.remove(FILE);
        let line = format!("- {label}: PersistentVolumeClaim x/data");
        assert_reports(&repo.run(&["diff", "HEAD"]), 0, &[&line]);
    }
    let repo = fleet(
        "",
        &[
            (FILE, &claim(named)),
            ("apps/storage.yaml", &policy("Retain")),
        ],
    );
    repo.remove(FILE);
    let ran = diff_with(&repo, ("apps/storage.yaml", "Retain", "Delete"), &[]);
    assert_reports(&ran, 0, &["DELETED WITH ITS DATA"]);
}

#[test]
#[ignore = "needs kustomize"]
fn a_claim_grows_only_with_a_class_that_allows_it() {
    const REJECTED: (i32, &str) = (1, "! rejected by the API server");
    const ACCEPTED: (i32, &str) = (0, "~ changed");
    for (spec, storage, (code, label)) in [
        ("storageClassName: disk", class(""), REJECTED),
        ("", class(""), REJECTED),
        (
            "storageClassName: manual, volumeName: share",
            volume(""),
            REJECTED,
        ),
        ("", class("allowVolumeExpansion: true"), ACCEPTED),
        ("storageClassName: of-the-cloud", class(""), ACCEPTED),
    ] {
        // The answer is Forbidden, after which Flux deletes nothing.
        let repo = fleet(
            "  force: true\n",
            &[(FILE, &claim(spec)), ("apps/storage.yaml", &storage)],
        );
        assert_reports(&diff_with(&repo, (FILE, "1Gi", "2Gi"), &[]), code, &[label]);
    }
}
