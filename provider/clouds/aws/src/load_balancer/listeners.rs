//! Listeners of load balancers.

use aws_sdk_elasticloadbalancingv2::types::{Action, ActionTypeEnum, ProtocolEnum};
use clouds::Result;

use super::target_groups::Port;
use crate::call::Api;
use crate::client::Aws;
use crate::tags::{self, Tags};

/// Creates the listener that forwards a port to its target group, or corrects it. A load balancer
/// has one listener per port.
pub(crate) async fn ensure_listener(
    aws: &Aws,
    balancer: &str,
    port: Port,
    target_group: &str,
    tags: &Tags,
) -> Result<()> {
    let client = &aws.clients().elb;
    let forward = Action::builder()
        .r#type(ActionTypeEnum::Forward)
        .target_group_arn(target_group)
        .build();
    let object = format!("listener {} of `{balancer}`", port.listener);
    let created = aws
        .call(
            Api::Elb,
            "elasticloadbalancing:CreateListener",
            object.as_str(),
        )
        .retry_not_found()
        // The target group may still belong to the load balancer that this one replaces.
        .retry_codes(&["TargetGroupAssociationLimit"])
        .send(|| {
            client
                .create_listener()
                .load_balancer_arn(balancer)
                .protocol(ProtocolEnum::Tcp)
                .port(port.listener.into())
                .default_actions(forward.clone())
                .set_tags(Some(tags::elb(tags)))
                .send()
        })
        .await;
    match created {
        Ok(_) => return Ok(()),
        Err(failure) if failure.is(&["DuplicateListener"]) => {}
        Err(failure) => return Err(failure.into()),
    }
    let Some((arn, target)) = listener(aws, balancer, port).await? else {
        return Ok(());
    };
    if target.as_deref() == Some(target_group) {
        return Ok(());
    }
    aws.call(Api::Elb, "elasticloadbalancing:ModifyListener", object)
        .send(|| {
            client
                .modify_listener()
                .listener_arn(&arn)
                .default_actions(forward.clone())
                .send()
        })
        .await?;
    Ok(())
}

/// Returns ARN and target group of the listener on a port.
async fn listener(
    aws: &Aws,
    balancer: &str,
    port: Port,
) -> Result<Option<(String, Option<String>)>> {
    let client = &aws.clients().elb;
    let answer = aws
        .call(
            Api::Elb,
            "elasticloadbalancing:DescribeListeners",
            format!("`{balancer}`"),
        )
        .send(|| {
            client
                .describe_listeners()
                .load_balancer_arn(balancer)
                .send()
        })
        .await?;
    Ok(answer
        .listeners()
        .iter()
        .find(|listener| listener.port() == Some(port.listener.into()))
        .map(|listener| {
            let target = listener
                .default_actions()
                .first()
                .and_then(|action| action.target_group_arn());
            (
                listener.listener_arn().unwrap_or_default().to_owned(),
                target.map(str::to_owned),
            )
        }))
}
