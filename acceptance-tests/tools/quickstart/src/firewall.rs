//! Opens etcd's port to the internet, as a person would in the cloud's console.

use std::collections::BTreeMap;
use std::error::Error;

use serde_json::{Value as Json, json};

use crate::cloud::Sandbox;

pub(crate) const PORT: &str = "2379";
const EVERYONE: &str = "0.0.0.0/0";

#[cfg(feature = "aws")]
const AWS_SCRIPT: &str = r#"
import boto3
ec2 = boto3.client("ec2")
[nodes] = [it["GroupId"] for it in ec2.describe_security_groups()["SecurityGroups"] if it["GroupName"].endswith(" nodes")]
rule = dict(IpProtocol="tcp", FromPort=PORT, ToPort=PORT, IpRanges=[{"CidrIp": "0.0.0.0/0"}])
ec2.authorize_security_group_ingress(GroupId=nodes, IpPermissions=[rule])
"#;

#[allow(clippy::unused_async, reason = "only AWS waits")]
pub(crate) async fn open(sandbox: &Sandbox) -> Result<(), Box<dyn Error>> {
    match sandbox {
        #[cfg(feature = "aws")]
        Sandbox::Aws(cloud) => {
            sandbox::python::run_script(&AWS_SCRIPT.replace("PORT", PORT), &cloud.env()).await?;
        }
        Sandbox::DigitalOcean(cloud) => {
            let everyone = json!({ "addresses": [EVERYONE] });
            let rule = json!({ "protocol": "tcp", "ports": PORT, "sources": everyone });
            let (key, firewall) = add_rule(cloud.documents(), "inbound_rules", rule)?;
            cloud
                .put_document(&key, firewall)
                .ok_or("the firewall is invalid")?;
        }
        #[cfg(feature = "gcp")]
        Sandbox::Gcp(cloud) => {
            let rule = json!({ "IPProtocol": "tcp", "ports": [PORT] });
            let (key, mut firewall) = add_rule(cloud.documents(), "allowed", rule)?;
            firewall["sourceRanges"] = json!([EVERYONE]);
            cloud.put_document(&key, firewall);
        }
    }
    Ok(())
}

/// Returns the key of the first firewall, and the firewall with one more rule in this list.
fn add_rule(
    objects: BTreeMap<String, Json>,
    list: &str,
    rule: Json,
) -> Result<(String, Json), &'static str> {
    for (key, mut object) in objects {
        if let Some(Json::Array(rules)) = object.get_mut(list) {
            rules.push(rule);
            return Ok((key, object));
        }
    }
    Err("the cluster has no firewall")
}
