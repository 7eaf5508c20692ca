//! Why a group cannot launch instances, from its scaling activities.

use aws_sdk_autoscaling::types::ScalingActivityStatusCode;
use clouds::{Error, LaunchFailure, Result};

use crate::call::Api;
use crate::client::Aws;

/// Number of recent activities in which to look for the last launch.
const ACTIVITIES: i32 = 10;

/// Returns the last launch of a group, if it has failed. Only its activities say why.
pub(super) async fn launch_failure(aws: &Aws, group: &str) -> Result<Option<LaunchFailure>> {
    let client = &aws.clients().autoscaling;
    let object = format!("Auto Scaling group `{group}`");
    let answer = aws
        .call(
            Api::AutoScaling,
            "autoscaling:DescribeScalingActivities",
            object.as_str(),
        )
        .send(|| {
            client
                .describe_scaling_activities()
                .auto_scaling_group_name(group)
                .max_records(ACTIVITIES)
                .send()
        })
        .await?;
    let launches = answer.activities().iter().filter(|it| {
        it.description()
            .is_some_and(|text| text.starts_with("Launching"))
    });
    // Launches that are in progress can still fail.
    let ended = launches.filter(|launch| launch.end_time().is_some());
    let last = ended.max_by_key(|launch| {
        launch
            .start_time()
            .map(aws_smithy_types::DateTime::as_nanos)
    });
    let failed =
        last.filter(|launch| launch.status_code() != Some(&ScalingActivityStatusCode::Successful));
    Ok(failed.map(|launch| {
        let cause = launch
            .status_message()
            .unwrap_or("Auto Scaling gives no reason");
        LaunchFailure {
            id: launch.activity_id().unwrap_or_default().to_owned(),
            cause: cause.to_owned(),
            error: launch_error(object, cause),
            // EC2 does not know a new profile for a while (hashicorp/terraform-provider-aws#31282).
            is_temporary: cause.contains("Invalid IAM Instance Profile"),
        }
    }))
}

/// Returns the error for a failed launch. The texts are from the Auto Scaling user guide,
/// "Troubleshoot EC2 instance launch failures".
fn launch_error(object: String, cause: &str) -> Error {
    let operation = super::super::run::RUN;
    let has = |texts: &[&str]| texts.iter().any(|text| cause.contains(text));
    if has(&[
        "vCPU limit",
        "MaxSpotInstanceCountExceeded",
        "Max spot instance count",
        "Your quota allows",
    ]) {
        return Error::Quota {
            operation,
            object,
            message: cause.to_owned(),
        };
    }
    let next_step = if has(&[
        "ServiceLinkedRoleCreationNotPermitted",
        "service-linked role for EC2 Spot",
    ]) {
        "The account has no service-linked role for Spot Instances. Ask an administrator to run \
         `aws iam create-service-linked-role --aws-service-name spot.amazonaws.com`."
    } else if has(&["SpotMaxPriceTooLow", "Spot request price"]) {
        "Increase or remove `max_price`."
    } else if has(&["capacity", "Capacity"]) {
        "Add other types to `instance_types` of a spot pool, choose other `zones`, or apply \
         again later."
    } else if has(&["Client.InternalError", "InvalidKMSKey"]) {
        "If a customer managed KMS key encrypts the disks, allow the service-linked role of Auto \
         Scaling to use it. To use another role, set `aws.autoscaling_role_arn`."
    } else {
        "Auto Scaling keeps trying. Correct the cause, and apply again."
    };
    Error::Failed {
        operation,
        object,
        message: format!("{cause}\n\n{next_step}"),
    }
}
