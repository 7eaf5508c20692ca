//! Follows "Pin a tag in staging" in `flux/inferadb/README.md`.

use test_support::repository;

use super::user::User;

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn a_patch_pins_the_tag_of_one_service_in_staging() {
    let guide = repository().join("flux/inferadb/README.md");
    let guide = std::fs::read_to_string(guide).unwrap();
    let (_, block) = guide.split_once("# patches/staging/apps.yaml\n").unwrap();
    let user = User::with("staging");
    user.repo
        .write("patches/qa/apps.yaml", block.split_once("```").unwrap().0);
    user.deploy();
    let objects = user.objects("qa-fra1");
    let pattern = |service| {
        let provider = objects.get("ResourceSetInputProvider", service);
        provider["spec"]["filter"]["includeTag"].as_str().unwrap()
    };
    assert_eq!(pattern("engine"), r"^v1\.3\.0$");
    assert!(pattern("control").starts_with("^main-"));
}
