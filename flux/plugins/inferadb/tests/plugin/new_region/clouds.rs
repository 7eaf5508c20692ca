//! A region on another cloud than the first.

use inferadb_environment::{Environment, Values};
use serde_json::Value;

use super::{assert_success, read, refuses, tree};

#[test]
fn writes_the_settings_that_init_derives() {
    for (cloud, region) in [("gcp", "europe-west2"), ("digitalocean", "lon1")] {
        let repo = tree();
        let path = "flux/clusters/staging-lon1/cluster-settings.yaml";
        let ran = repo.run(&["new-region", "lon1", "--provider", cloud, "--env=staging"]);
        assert_success(&ran);
        assert!(
            ran.out.contains("$ flux inferadb init staging"),
            "{}",
            ran.out
        );
        let settings = &serde_saphyr::from_str::<Value>(&read(&repo, path)).unwrap()["data"];
        let setting = |key: &str| settings[key].as_str().unwrap();
        assert_eq!(
            ["PROVIDER_TYPE", "PROVIDER_REGION", "AWS_REGION"].map(setting),
            [cloud, region, "eu-west-2"]
        );
        assert!(
            setting("FDB_BACKUP_URL")
                .starts_with("blobstore://@s3.eu-west-2.amazonaws.com/staging-lon1?")
        );
        let environment = Environment::open(repo.path(), "staging").unwrap();
        let first = read(&repo, "flux/clusters/staging-nyc1/cluster-settings.yaml");
        let signer =
            serde_saphyr::from_str::<Value>(&first).unwrap()["data"]["SIGNATURE_SUBJECT"].take();
        let mut values = Values::default();
        values.set(&environment, "image_signer", signer).unwrap();
        let files = environment.generated_files(&values).unwrap();
        assert_eq!(
            files
                .iter()
                .find(|file| file.path == path)
                .unwrap()
                .stale_line,
            None
        );
    }
}

#[test]
fn refuses_a_name_that_google_would_shorten() {
    let arguments = [
        "canary-wharf",
        "--provider=gcp",
        "--env=staging",
        "--provider-region=europe-west2",
        "--aws-region=eu-west-2",
    ];
    refuses(&tree(), &arguments, &["32 characters on Google Cloud"]);
}
