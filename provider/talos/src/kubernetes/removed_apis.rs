//! Objects of APIs that a newer Kubernetes version no longer has. After the upgrade, nobody could
//! read or delete them.

use std::ops::RangeInclusive;

use serde_json::Value;

use super::{Error, KubernetesClient, REMOVALS};

impl KubernetesClient {
    /// Returns the API resources that these minor versions remove and that have objects, such as
    /// `podschedulingcontexts.v1alpha3.resource.k8s.io`.
    pub async fn removed_apis_in_use(
        &self,
        minors: RangeInclusive<u16>,
    ) -> Result<Vec<String>, Error> {
        let removals = REMOVALS
            .iter()
            .filter(|removals| minors.contains(&removals.minor));
        let mut in_use = Vec::new();
        for (group, version, plural) in removals.flat_map(|removals| removals.resources) {
            let name = format!("{plural}.{version}.{group}");
            let request = http::Request::get(format!("/apis/{group}/{version}/{plural}?limit=1"));
            let request = request
                .body(Vec::new())
                .map_err(|error| Error::Setup(error.to_string()))?;
            match self
                .request(
                    || format!("list {name}"),
                    self.connection().request::<Value>(request),
                )
                .await
            {
                Ok(list)
                    if list["items"]
                        .as_array()
                        .is_some_and(|items| !items.is_empty()) =>
                {
                    in_use.push(name);
                }
                Ok(_) => {}
                // The cluster does not serve this API.
                Err(error) if error.code() == Some(404) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(in_use)
    }
}
