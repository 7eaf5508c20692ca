//! Out-of-band changes, on each simulated cloud.

use sandbox::Object;
use serde_json::{Value as Json, json};

use super::aws;
use super::cloud::Cloud;
use super::world::World;

impl World {
    /// Returns the path of an instance on Google Cloud.
    fn instance_path(&self, name: &str) -> String {
        let instance = self
            .gcp()
            .inventory()
            .into_iter()
            .find(|it| it.kind == "instance" && it.id == name)
            .unwrap();
        format!("{}/instances/{name}", instance.region)
    }

    pub(crate) async fn terminate_instance(&self, id: &str) {
        let result = match self.cloud() {
            Cloud::DigitalOcean => {
                self.digitalocean()
                    .call("DELETE", &format!("/v2/droplets/{id}"), &Json::Null)
            }
            Cloud::Gcp => self
                .gcp()
                .call("DELETE", &self.instance_path(id), &Json::Null),
            _ => {
                return aws::ec2(self, &format!("terminate_instances(InstanceIds=['{id}'])")).await;
            }
        };
        result.unwrap();
    }

    pub(crate) async fn stop_instance(&self, id: &str) {
        let result = match self.cloud() {
            Cloud::DigitalOcean => self.digitalocean().call(
                "POST",
                &format!("/v2/droplets/{id}/actions"),
                &json!({ "type": "power_off" }),
            ),
            Cloud::Gcp => self.gcp().call(
                "POST",
                &format!("{}/stop", self.instance_path(id)),
                &Json::Null,
            ),
            _ => {
                return aws::ec2(self, &format!("stop_instances(InstanceIds=['{id}'])")).await;
            }
        };
        result.unwrap();
    }

    /// Deletes the API load balancer of the cluster, with its address.
    pub(crate) async fn delete_api_load_balancer(&self) {
        let inventory = self.inventory().await;
        let parts = ["load-balancer", "forwarding-rule", "address"]
            .map(|kind| inventory.of(kind))
            .concat();
        for Object { kind, id, .. } in parts.into_iter().filter(|part| part.name.contains("-api")) {
            let result = match self.cloud() {
                Cloud::DigitalOcean => self.digitalocean().call(
                    "DELETE",
                    &format!("/v2/load_balancers/{id}"),
                    &Json::Null,
                ),
                Cloud::Gcp if kind == "address" => {
                    self.gcp()
                        .call("DELETE", &format!("global/addresses/{id}"), &Json::Null)
                }
                Cloud::Gcp => self.gcp().call(
                    "DELETE",
                    &format!("global/forwardingRules/{id}"),
                    &Json::Null,
                ),
                _ => {
                    return aws::balancers(
                        self,
                        &format!("elb.delete_load_balancer(LoadBalancerArn='{id}')"),
                    )
                    .await;
                }
            };
            result.unwrap();
        }
    }

    /// Removes the deletion protection from the anchor resource of the cluster on DigitalOcean.
    pub(crate) async fn remove_deletion_protection(&self) {
        let cloud = self.digitalocean();
        let bucket = self.inventory().await.of("bucket")[0].name.clone();
        let key = "cluster/demo.json";
        let mut record: Json =
            serde_json::from_slice(&cloud.objects(&bucket).unwrap()[key]).unwrap();
        assert_eq!(record["protected"], true);
        record["protected"] = false.into();
        cloud
            .put_object(&bucket, key, record.to_string().into())
            .unwrap();
    }

    /// Sets the limits of a new account on DigitalOcean or Google Cloud.
    pub(crate) fn limit_to_new_account(&self) {
        if self.cloud() == Cloud::Gcp {
            self.gcp()
                .configure(sandbox::gcp::Config::limit_to_new_account);
        } else {
            self.digitalocean()
                .configure(sandbox::digitalocean::Config::limit_to_new_account);
        }
    }

    /// Limits the number of instances. `None` removes the limit.
    pub(crate) fn set_instance_quota(&self, quota: Option<usize>) {
        match self.cloud() {
            Cloud::DigitalOcean => self.digitalocean().configure(|it| it.droplet_limit = quota),
            Cloud::Gcp => self.gcp().configure(|it| it.instance_quota = quota),
            _ => self.aws().set_instance_quota(quota),
        }
    }
}
