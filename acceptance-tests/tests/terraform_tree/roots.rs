//! Changes the file of an environment in a copy of the tree, and generates its roots again.

use std::fs;

use clouds::ProviderType;
use inferadb_environment::{Draft, Environment, NewRegion, terraform};
use serde_json::{Value as Json, json};

use crate::tree::{Tree, TreeCopy};

/// Sets the keys of an object, such as `regions.nyc1.zones`. Null removes one.
pub(crate) fn set_all(draft: &mut Draft, values: &Json) {
    for (key, value) in values.as_object().unwrap() {
        draft
            .set(key, value.clone())
            .unwrap_or_else(|error| panic!("{key}: {error}"));
    }
}

/// Replaces `nyc1` or `sfo1` by what `init` writes for the same coast on a cloud.
pub(crate) fn move_region(draft: &mut Draft, name: &str, cloud: ProviderType) {
    let region = match (name, cloud) {
        ("nyc1", _) => None,
        (_, ProviderType::DigitalOcean) => Some("sfo3"),
        (_, ProviderType::Gcp) => Some("us-west1"),
        _ => Some("us-west-2"),
    };
    let new = NewRegion {
        cloud: Some(cloud),
        region: region.map(str::to_owned),
        name: Some("moved".to_owned()),
        ..NewRegion::default()
    };
    draft.add_region(&new).unwrap();
    let mut values = draft.get("regions.moved").clone();
    values["failover"] = draft.get(&format!("regions.{name}.failover")).clone();
    set_all(
        draft,
        &json!({ format!("regions.{name}"): values, "regions.moved": null }),
    );
}

impl TreeCopy {
    pub(crate) fn environment(&self, name: &str) -> Environment {
        Environment::open(&self.path(), name).unwrap()
    }

    /// The states are local afterwards.
    pub(crate) fn edit(&self, name: &str, edit: impl FnOnce(&mut Draft)) {
        let mut draft = Draft::open(&self.path(), name).unwrap().unwrap();
        edit(&mut draft);
        // No cluster runs from the copy.
        draft.start_over_everywhere();
        draft.save(&self.path()).unwrap();
        self.follow_branch();
        for path in terraform::files(&self.environment(name)).keys() {
            if path.ends_with("/backend.tf") {
                fs::remove_file(self.path().join(path)).unwrap();
            }
        }
    }

    /// Edits with [`set_all`].
    pub(crate) fn configure(&self, name: &str, values: &Json) {
        self.edit(name, |draft| set_all(draft, values));
    }

    pub(crate) fn move_region(&self, name: &str, region: &str, cloud: ProviderType) {
        self.edit(name, |draft| move_region(draft, region, cloud));
    }

    /// Gives a root its generated backend, and moves its state there.
    pub(crate) async fn use_backend(&self, name: &str, directory: &str) {
        let path = format!("terraform/{directory}/backend.tf");
        let files = self.environment(name).generated_files().unwrap();
        let backend = files.iter().find(|file| file.path == path).unwrap();
        backend.write(&self.path()).unwrap();
        self.run(directory, &["init", "-no-color", "-force-copy"])
            .await
            .succeeds();
    }
}

impl Tree {
    /// Gives an environment the sandbox's account, and networks that this machine answers.
    pub(crate) async fn adopt(&self, name: &str) {
        let environment = self.environment(name);
        let mut values = json!({ "account": "123456789012" });
        // Terraform connects from loopback, not through the subnet routers.
        let loopback = json!(["127.0.0.0/8"]);
        values["admin_cidrs"] = loopback.clone();
        if environment.profile().is_full() {
            values["public_endpoint"] = json!(false);
            values["bucket_prefix"] = json!("inferadb");
        } else {
            values["allowed_client_cidrs"] = loopback;
        }
        let blocks = self.sandbox.vpc_cidr().subnets(18).unwrap();
        for (region, block) in environment.regions().iter().zip(blocks) {
            values[format!("regions.{}.cidr_block", region.name)] = json!(block.to_string());
        }
        self.configure(name, &values);
        self.get(&format!("accounts/{name}")).await;
        for region in environment.regions() {
            self.get(&format!("environments/{name}/{}", region.name))
                .await;
        }
    }
}
