//! `terraform import` works in each root module, although its state lacks resources.
//!
//! After a kill, the plugin imports what Terraform had created and not saved. That command evaluates
//! the whole configuration, and knows nothing about the resources that are not in the state.

use hcl_edit::structure::Body;

use crate::tree::{Tree, directories, read};

/// Asserts that a root module without a state can import a resource.
pub(crate) async fn assert_can_import(tree: &Tree, root: &str) {
    let resource = r#"resource "terraform_data" "imported" {}"#;
    tree.write(&format!("terraform/{root}/imported.tf"), resource);
    let import = ["import", "-no-color", "terraform_data.imported", "id"];
    tree.run(root, &import).await.succeeds();
}

/// While only some instances are in the state, `self` is an invalid index for the others.
#[test]
fn no_resource_with_several_instances_has_a_postcondition() {
    for module in directories("terraform/modules") {
        let text = read(&format!("terraform/modules/{module}/main.tf"));
        for resource in text.parse::<Body>().unwrap().get_blocks("resource") {
            let body = &resource.body;
            let is_repeated = body.has_attribute("for_each") || body.has_attribute("count");
            let has_postcondition = body
                .get_blocks("lifecycle")
                .any(|lifecycle| lifecycle.body.has_blocks("postcondition"));
            assert!(
                !(is_repeated && has_postcondition),
                "{module}: {}",
                resource.labels[0].as_str()
            );
        }
    }
}
