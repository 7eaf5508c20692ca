//! The resources of IAM, Route 53 and S3, which are listed once for all regions.

use std::collections::BTreeMap;

use http::Method;

use super::{Object, object, pairs, rejected};
use crate::cloud::Cloud;
use crate::error::Error;
use crate::moto::{Caller, IAM_VERSION};
use crate::services::s3;
use crate::wire::parameters::Parameters;

pub(super) async fn add_roles(
    cloud: &Cloud,
    caller: Caller<'_>,
    objects: &mut Vec<Object>,
) -> Result<(), Error> {
    let global = Caller {
        region: "",
        ..caller
    };
    let query = Parameters::of("ListRoles", IAM_VERSION, &[]);
    let tree = cloud
        .moto
        .query("iam", caller, &query)
        .await
        .map_err(rejected("ListRoles"))?;
    for role in tree.all("Roles").iter().flat_map(|list| list.elements()) {
        let name = role.text_of("RoleName");
        let query = Parameters::of("ListRoleTags", IAM_VERSION, &[("RoleName", name)]);
        let tags = cloud
            .moto
            .query("iam", caller, &query)
            .await
            .map_err(rejected("ListRoleTags"))?;
        let tags = tags
            .all("Tags")
            .first()
            .map_or_default(|list| pairs(list.elements(), "Key", "Value"));
        objects.push(object("role", global, role.text_of("Arn"), name, tags));
    }
    let query = Parameters::of("ListInstanceProfiles", IAM_VERSION, &[]);
    let tree = cloud
        .moto
        .query("iam", caller, &query)
        .await
        .map_err(rejected("ListInstanceProfiles"))?;
    for profile in tree
        .all("InstanceProfiles")
        .iter()
        .flat_map(|list| list.elements())
    {
        let tags = profile
            .child("Tags")
            .map_or_default(|list| pairs(list.elements(), "Key", "Value"));
        objects.push(object(
            "instance-profile",
            global,
            profile.text_of("Arn"),
            profile.text_of("InstanceProfileName"),
            tags,
        ));
    }
    let query = Parameters::of("ListOpenIDConnectProviders", IAM_VERSION, &[]);
    let tree = cloud
        .moto
        .query("iam", caller, &query)
        .await
        .map_err(rejected("ListOpenIDConnectProviders"))?;
    for provider in tree.all("Arn") {
        objects.push(object(
            "oidc-provider",
            global,
            provider.text(),
            "",
            BTreeMap::new(),
        ));
    }
    Ok(())
}

pub(super) async fn add_dns(
    cloud: &Cloud,
    caller: Caller<'_>,
    objects: &mut Vec<Object>,
) -> Result<(), Error> {
    let global = Caller {
        region: "",
        ..caller
    };
    let get = async |target: String, call: &str| {
        cloud
            .moto
            .rest("route53", caller, Method::GET, &target, String::new())
            .await
            .map_err(rejected(call))
    };
    let tags = async |kind: &str, id: &str| -> Result<BTreeMap<String, String>, Error> {
        let tree = get(
            format!("/2013-04-01/tags/{kind}/{id}"),
            "ListTagsForResource",
        )
        .await?;
        Ok(pairs(tree.all("Tag"), "Key", "Value"))
    };
    let zones = get("/2013-04-01/hostedzone".to_owned(), "ListHostedZones").await?;
    for zone in zones.all("HostedZone") {
        let id = zone.text_of("Id").rsplit('/').next().unwrap_or_default();
        objects.push(object(
            "hosted-zone",
            global,
            id,
            zone.text_of("Name"),
            tags("hostedzone", id).await?,
        ));
        let records = get(
            format!("/2013-04-01/hostedzone/{id}/rrset?maxitems=300"),
            "ListResourceRecordSets",
        )
        .await?;
        for record in records.all("ResourceRecordSet") {
            let name = record.text_of("Name");
            let kind = record.text_of("Type");
            if !["SOA", "NS"].contains(&kind) {
                let key = format!("{id}/{name}/{kind}/{}", record.text_of("SetIdentifier"));
                objects.push(object("record", global, &key, name, BTreeMap::new()));
            }
        }
    }
    let checks = get("/2013-04-01/healthcheck".to_owned(), "ListHealthChecks").await?;
    for check in checks.all("HealthCheck") {
        let id = check.text_of("Id");
        objects.push(object(
            "health-check",
            global,
            id,
            "",
            tags("healthcheck", id).await?,
        ));
    }
    Ok(())
}

pub(super) async fn add_buckets(
    cloud: &Cloud,
    caller: Caller<'_>,
    objects: &mut Vec<Object>,
) -> Result<(), Error> {
    let tree = cloud
        .moto
        .rest("s3", caller, Method::GET, "/", String::new())
        .await
        .map_err(rejected("ListBuckets"))?;
    for bucket in tree.all("Bucket") {
        let name = bucket.text_of("Name");
        let region = cloud
            .state()
            .buckets
            .get(name)
            .map_or_default(|bucket| bucket.region.clone());
        let tags = s3::tags::of(cloud, caller, name).await;
        objects.push(object(
            "bucket",
            Caller {
                region: &region,
                ..caller
            },
            name,
            name,
            tags,
        ));
    }
    Ok(())
}
