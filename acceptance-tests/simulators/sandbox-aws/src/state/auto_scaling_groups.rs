//! Auto Scaling groups.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use time::OffsetDateTime;

use crate::wire::parameters::Parameters;
use crate::wire::request::Request;
use crate::wire::response::AwsError;

/// The transition of hooks that delay a termination.
pub(crate) const TERMINATING: &str = "autoscaling:EC2_INSTANCE_TERMINATING";

/// An Auto Scaling group.
#[derive(Clone, Debug)]
pub(crate) struct Group {
    /// The request that created it. Its calls to EC2 are derived from it.
    pub(crate) origin: Request,
    pub(crate) visible_from: Instant,
    pub(crate) min: usize,
    pub(crate) max: usize,
    pub(crate) desired: usize,
    pub(crate) subnet: String,
    pub(crate) zone: String,
    /// ID and version of the launch template.
    pub(crate) template: (String, String),
    pub(crate) instance_types: Vec<String>,
    /// The parameters below `InstancesDistribution`.
    pub(crate) distribution: Parameters,
    pub(crate) capacity_rebalance: bool,
    pub(crate) role: String,
    pub(crate) target_groups: BTreeSet<String>,
    pub(crate) suspended: BTreeSet<String>,
    /// By name.
    pub(crate) hooks: BTreeMap<String, Hook>,
    /// Values by key, and whether instances get the tag.
    pub(crate) tags: BTreeMap<String, (String, bool)>,
    /// By instance ID.
    pub(crate) members: BTreeMap<String, Member>,
    /// Its former members.
    pub(crate) detached: BTreeMap<String, Member>,
    /// Oldest first.
    pub(crate) launches: Vec<Launch>,
    /// When it tries again after a failed launch.
    pub(crate) retries_at: Option<Instant>,
    pub(crate) is_deleted: bool,
}

/// An instance of a group.
#[derive(Clone, Debug)]
pub(crate) struct Member {
    pub(crate) lifecycle: Lifecycle,
    pub(crate) instance_type: String,
    pub(crate) is_spot: bool,
    /// The target groups that the group has registered it with.
    pub(crate) registered: BTreeSet<String>,
}

/// State of an instance in its group (user guide, "Amazon EC2 Auto Scaling instance lifecycle").
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lifecycle {
    Pending,
    InService,
    /// Until this time.
    Detaching(Instant),
    /// A hook delays the termination until this time.
    Waiting(Instant),
    Terminating,
}

impl Lifecycle {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Pending => "Pending",
            Self::InService => "InService",
            Self::Detaching(_) => "Detaching",
            Self::Waiting(_) => "Terminating:Wait",
            Self::Terminating => "Terminating",
        }
    }

    /// Whether the instance counts towards the desired capacity.
    pub(crate) fn is_active(self) -> bool {
        matches!(self, Self::Pending | Self::InService)
    }
}

/// An attempt to launch an instance.
#[derive(Clone, Debug)]
pub(crate) struct Launch {
    pub(crate) at: OffsetDateTime,
    /// The instance ID, or the reason for the failure.
    pub(crate) result: Result<String, String>,
}

/// A lifecycle hook.
#[derive(Clone, Debug)]
pub(crate) struct Hook {
    pub(crate) transition: String,
    pub(crate) seconds: u64,
    pub(crate) default_result: String,
}

impl Hook {
    /// Returns a hook with its name. The limits and defaults are from the API reference,
    /// `LifecycleHookSpecification`.
    pub(crate) fn parse(parameters: &Parameters) -> Result<(String, Self), AwsError> {
        let name = parameters
            .get("LifecycleHookName")
            .ok_or_else(|| invalid("LifecycleHookName must not be null"))?;
        let transition = parameters
            .get("LifecycleTransition")
            .filter(|transition| *transition == TERMINATING);
        let transition = transition
            .ok_or_else(|| invalid(format!("The sandbox only has the transition {TERMINATING}")))?;
        let seconds = parameters
            .get("HeartbeatTimeout")
            .unwrap_or("3600")
            .parse()
            .ok()
            .filter(|it| (30..=7200).contains(it));
        let seconds =
            seconds.ok_or_else(|| invalid("HeartbeatTimeout must be between 30 and 7200"))?;
        let default_result = parameters.get("DefaultResult").unwrap_or("ABANDON");
        if !["CONTINUE", "ABANDON"].contains(&default_result) {
            return Err(invalid("DefaultResult must be CONTINUE or ABANDON"));
        }
        Ok((
            name.to_owned(),
            Self {
                transition: transition.to_owned(),
                seconds,
                default_result: default_result.to_owned(),
            },
        ))
    }
}

impl Group {
    /// Sets a tag within the limits of the user guide, "Tag naming and usage restrictions".
    pub(crate) fn set_tag(&mut self, tag: &Parameters) -> Result<(), AwsError> {
        let key = tag.get("Key").unwrap_or_default();
        let value = tag.get("Value").unwrap_or_default();
        if !(1..=128).contains(&key.chars().count())
            || value.chars().count() > 256
            || key.starts_with("aws:")
        {
            return Err(invalid(format!("The tag '{key}' is not valid")));
        }
        let propagates = tag
            .get("PropagateAtLaunch")
            .ok_or_else(|| invalid("Incomplete tags information for these tags"))?;
        self.tags
            .insert(key.to_owned(), (value.to_owned(), propagates == "true"));
        if self.tags.len() > 50 {
            return Err(AwsError::new(
                "LimitExceeded",
                "You may not have more than 50 tags for an Auto Scaling group",
            ));
        }
        Ok(())
    }

    /// Returns a number in the instances distribution.
    pub(crate) fn distribution_number(&self, name: &str) -> usize {
        self.distribution
            .get(name)
            .and_then(|text| text.parse().ok())
            .unwrap_or(0)
    }
}

/// Account, region and name of a group.
pub(crate) type Key = (String, String, String);

/// Returns the error of Auto Scaling for an invalid request.
pub(crate) fn invalid(message: impl Into<String>) -> AwsError {
    AwsError::new("ValidationError", message)
}
