//! Tells the provider's load balancers and target groups from others with the same name.
//!
//! Control-plane nodes can create both with any name, in any VPC. They cannot give them the
//! provider's tags.

use clouds::{Error, Result};

use crate::call::Api;
use crate::client::Aws;
use crate::failure::ignore_not_found;
use crate::tags;

/// What has the name of a load balancer or target group.
pub(super) enum Named<T> {
    Nothing,
    Own(T),
    /// The ARN of an object that the provider did not create.
    Foreign(String),
}

impl<T> Named<T> {
    /// Looks at the tags of an object. `is_in_network` says whether it is in the VPC of the
    /// resource.
    pub(super) async fn check(
        aws: &Aws,
        object: T,
        arn: &str,
        is_in_network: bool,
    ) -> Result<Self> {
        if !is_in_network {
            return Ok(Self::Foreign(arn.to_owned()));
        }
        if aws.caches().own_elb_objects.lock().await.contains(arn) {
            return Ok(Self::Own(object));
        }
        let client = &aws.clients().elb;
        let call = aws.call(
            Api::Elb,
            "elasticloadbalancing:DescribeTags",
            format!("`{arn}`"),
        );
        let response = call
            .send(|| client.describe_tags().resource_arns(arn).send())
            .await;
        let Some(response) = ignore_not_found(response)? else {
            return Ok(Self::Nothing);
        };
        let mut existing = response
            .tag_descriptions()
            .iter()
            .flat_map(aws_sdk_elasticloadbalancingv2::types::TagDescription::tags);
        if !existing.any(|tag| tag.key() == Some(tags::ENVIRONMENT)) {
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
