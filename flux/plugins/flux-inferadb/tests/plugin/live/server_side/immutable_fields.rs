//! Checks that an API server rejects exactly the updates that the tests of `diff` expect it to.

use serde_json::json;

use super::definitions::Definitions;
use super::dry_run::DryRun;
use super::server::ApiServer;
use crate::diff::rejections::{DEFINITION, Update, updates};

#[test]
#[ignore = "needs etcd, kube-apiserver, kubectl"]
fn rejects_the_updates_that_diff_warns_of() {
    let admission =
        json!({"apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration"});
    let server = ApiServer::start(&admission, &Definitions::none());
    DryRun::prepare(&server.api, &[serde_saphyr::from_str(DEFINITION).unwrap()]);
    let mut wrong = Vec::new();
    for Update {
        old,
        new,
        is_rejected,
    } in updates()
    {
        server.api.apply(&old, "").unwrap();
        let result = server.api.apply(&new, "&dryRun=All");
        if result.is_err() != is_rejected {
            wrong.push(format!("{old}\n{new}\n{result:?}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
}
