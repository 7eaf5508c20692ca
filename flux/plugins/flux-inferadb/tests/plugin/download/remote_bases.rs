//! Remote files and bases in a `kustomization.yaml`.

use super::{LOST, TEAM, claim, fleet};
use crate::repo::APPS;

const FILE: &str = "apps/kustomization.yaml";

#[test]
#[ignore = "needs kustomize, helm"]
fn compares_two_versions_of_a_remote_base() {
    let fleet = fleet();
    let _team = fleet.publish_team();
    fleet.repo.write("clusters/one/apps.yaml", APPS);
    let base = format!("resources: ['https://{TEAM}//deploy?ref=v1.0.0']\n");
    fleet.repo.write(FILE, &base);
    fleet.repo.commit();
    fleet.edit(FILE, "v1.0.0", "v1.1.0");
    fleet.follow_advice(&["diff", "HEAD"], LOST);
    fleet.edit(FILE, "//deploy", "//other");
    fleet.expect(
        &["diff", "HEAD", "--download"],
        2,
        "no `kustomization.yaml` in `/other`",
    );
    fleet.edit(FILE, "v1.1.0", "v9");
    fleet.expect(&["diff", "HEAD", "--download"], 1, "has no `v9`");
}

#[test]
#[ignore = "needs kustomize, helm"]
fn remote_files_work_in_each_role_with_and_without_confinement() {
    let fleet = fleet();
    let team = fleet.publish_team();
    team.write(
        "part/kustomization.yaml",
        "apiVersion: kustomize.config.k8s.io/v1alpha1\nkind: Component\n\
         resources: ['https://files.example.com/nested']\n",
    );
    team.commit();
    let patch = claim("file").replace("spec: {", "spec: {storageClassName: patched, ");
    for (path, content) in [
        ("a.yaml", claim("file")),
        ("nested", claim("nested")),
        ("patch.yaml", patch),
        ("board.json", "from-the-server".to_owned()),
    ] {
        fleet
            .registry
            .put(&format!("files.example.com/{path}"), content);
    }
    fleet.repo.write("clusters/one/apps.yaml", APPS);
    fleet.repo.write(
        FILE,
        "resources: ['https://files.example.com/a.yaml', 'git@git.example.com:team/apps/deploy']
components: ['https://git.example.com/team/apps/part?ref=main']
patches: [{path: 'https://files.example.com/patch.yaml'}]
configMapGenerator: [{name: a, namespace: default, files: ['https://files.example.com/board.json']}]
",
    );
    let confined = fleet.follow_advice(&["build"], "board.json: from-the-server");
    for text in ["name: new\n", "name: nested\n", "storageClassName: patched"] {
        assert!(confined.out.contains(text), "{text}: {confined:?}");
    }
    let wrapper = fleet.repo.cache().join("wrapper");
    let kustomize = test_support::program("kustomize");
    let script = format!("#!/bin/sh\nexec {} \"$@\"\n", kustomize.display());
    std::fs::write(&wrapper, script).unwrap();
    let executable = std::os::unix::fs::PermissionsExt::from_mode(0o755);
    std::fs::set_permissions(&wrapper, executable).unwrap();
    let option = format!("--kustomize={}", wrapper.display());
    fleet.expect(&["build", "--download", &option], 0, &confined.out);
}
