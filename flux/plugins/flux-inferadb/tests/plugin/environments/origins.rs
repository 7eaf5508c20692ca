//! Follows "Change an object of the release" in `docs/operate/own-apps.md`.

use super::user::User;

const RETENTION: &str = "spec.values.prometheus.prometheusSpec.retention";
const PATCH: &str = "\
- target: { kind: HelmRelease, name: kube-prometheus-stack }
  patch: |
    - { op: add, path: /spec/values/prometheus/prometheusSpec/retention, value: 3d }
";

#[test]
#[ignore = "needs kustomize"]
fn build_names_the_file_that_sets_a_value_and_a_patch_changes_it() {
    let user = User::new();
    user.init_for_apps("production", "aws", "--components monitoring");
    user.repo.commit();
    let last_to_set_it = || {
        let list = user.succeeds(
            "build qa-fra1 --only kube-prometheus-stack --output origins --releases never",
        );
        let (before, _) = list.rsplit_once(&format!("    {RETENTION}\n")).unwrap();
        let mut files = before.lines().filter(|line| !line.starts_with("    "));
        files.next_back().unwrap().trim().to_owned()
    };
    assert_eq!(
        last_to_set_it(),
        "release:flux/optional/monitoring/with-production/controllers/prometheus.yaml"
    );

    user.repo.write("patches/qa/controllers.yaml", PATCH);
    user.init("qa");
    let layer = last_to_set_it();
    assert_eq!(layer, "flux/clusters/qa-fra1/controllers.yaml");
    assert!(
        user.read(&layer)
            .contains("# patches/qa/controllers.yaml\n")
    );
    let objects = user.objects("qa-fra1");
    let values = &objects.get("HelmRelease", "kube-prometheus-stack")["spec"]["values"];
    assert_eq!(values["prometheus"]["prometheusSpec"]["retention"], "3d");
}
