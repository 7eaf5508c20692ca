//! Tells the provider's load balancers and target groups from others with the same name.
//!
//! Control-plane nodes can create both with any name, in any VPC. They cannot give them the
//! provider's tags.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use clouds::{Error, Result};

use crate::call::Api;
use crate::client::Aws;
use crate::failure::ignore_not_found;
use crate::inventory::CACHED;
use crate::tags::{self, Tags};

/// Maximum number of ARNs in `DescribeTags`.
const BATCH: usize = 20;

/// Returns the tags by ARN, or `None` if one of the objects does not exist.
async fn read_tags(aws: &Aws, arns: &[String]) -> Result<Option<BTreeMap<String, Tags>>> {
    let request = aws
        .clients()
        .elb
        .describe_tags()
        .set_resource_arns(Some(arns.to_vec()));
    let call = aws.call(
        Api::Elb,
        "elasticloadbalancing:DescribeTags",
        format!("`{}`", arns.join("`, `")),
    );
    let response = ignore_not_found(call.send(|| request.clone().send()).await)?;
    Ok(response.map(|response| {
        let objects = response.tag_descriptions.into_iter().flatten();
        objects
            .filter_map(|object| {
                let tags = object
                    .tags
                    .into_iter()
                    .flatten()
                    .filter_map(|tag| Some((tag.key?, tag.value.unwrap_or_default())));
                Some((object.resource_arn?, tags.collect()))
            })
            .collect()
    }))
}

/// Returns the tags of all load balancers and target groups in a VPC by ARN.
pub(crate) async fn tags_in(aws: &Aws, vpc: &str) -> Result<Arc<BTreeMap<String, Tags>>> {
    let shared = aws.caches().elb_tags.of(vpc);
    let aws = aws.clone();
    let vpc = Some(vpc.to_owned());
    let read = || async move {
        let (balancers, groups) =
            tokio::try_join!(aws.load_balancers(CACHED), aws.target_groups(CACHED))?;
        let mut arns: Vec<String> = balancers
            .iter()
            .filter(|it| it.vpc_id == vpc)
            .filter_map(|it| it.load_balancer_arn.clone())
            .collect();
        arns.extend(
            groups
                .iter()
                .filter(|it| it.vpc_id == vpc)
                .filter_map(|it| it.target_group_arn.clone()),
        );
        let mut all = BTreeMap::new();
        for batch in arns.chunks(BATCH) {
            if let Some(tags) = read_tags(&aws, batch).await? {
                all.extend(tags);
                continue;
            }
            for single in batch.chunks(1) {
                all.extend(read_tags(&aws, single).await?.unwrap_or_default());
            }
        }
        Ok(all)
    };
    shared.get(CACHED, read).await
}

/// The result of looking up a load balancer or target group by its name.
pub(super) enum Named<T> {
    Nothing,
    Own(T),
    /// The ARN of an object that the provider did not create.
    Foreign(String),
}

impl<T> Named<T> {
    /// Looks at the tags of an object. `vpc` is `None` if it is not in the VPC of the resource.
    pub(super) async fn check(
        aws: &Aws,
        object: T,
        arn: &str,
        vpc: Option<&str>,
        max_age: Duration,
    ) -> Result<Self> {
        let Some(vpc) = vpc else {
            return Ok(Self::Foreign(arn.to_owned()));
        };
        if aws.caches().own_elb_objects.lock().await.contains(arn) {
            return Ok(Self::Own(object));
        }
        let mut existing = None;
        if max_age >= CACHED {
            existing = tags_in(aws, vpc).await?.get(arn).cloned();
        }
        if existing.is_none() {
            existing = read_tags(aws, &[arn.to_owned()])
                .await?
                .map(|all| all.into_values().flatten().collect());
        }
        let Some(existing) = existing else {
            return Ok(Self::Nothing);
        };
        if !existing.contains_key(tags::ENVIRONMENT) {
            return Ok(Self::Foreign(arn.to_owned()));
        }
        aws.caches()
            .own_elb_objects
            .lock()
            .await
            .insert(arn.to_owned());
        Ok(Self::Own(object))
    }

    /// Returns the provider's object. For reads and deletions, a foreign one does not exist.
    pub(super) fn own(self) -> Option<T> {
        match self {
            Self::Own(object) => Some(object),
            Self::Nothing | Self::Foreign(_) => None,
        }
    }

    /// Returns the provider's object, or `None` if it can be created.
    pub(super) fn own_or_free(self) -> Result<Option<T>> {
        match self {
            Self::Foreign(arn) => Err(Error::NotOwned {
                object: format!("`{arn}`"),
                message: format!(
                    "it has the name that the provider needs, but is in another network or has \
                     no tag `{}`. Find out who created it, and delete it. If it has only lost the \
                     tag, restore that",
                    tags::ENVIRONMENT
                ),
            }),
            other => Ok(other.own()),
        }
    }
}
