//! Listeners of load balancers.

use aws_sdk_elasticloadbalancingv2::types::{Action, ActionTypeEnum, Listener, ProtocolEnum};
use clouds::Result;

use super::target_groups::Port;
use crate::call::Api;
use crate::client::Aws;
use crate::failure::ignore_not_found;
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
    let listeners = list(aws, balancer).await?;
    let changed = listeners
        .iter()
        .find(|listener| has_port(listener, port) && !forwards(listener, port, target_group));
    let Some(arn) = changed.and_then(Listener::listener_arn) else {
        return Ok(());
    };
    aws.call(Api::Elb, "elasticloadbalancing:ModifyListener", object)
        .send(|| {
            client
                .modify_listener()
                .listener_arn(arn)
                .protocol(ProtocolEnum::Tcp)
                .default_actions(forward.clone())
                .send()
        })
        .await?;
    Ok(())
}

pub(super) async fn list(aws: &Aws, balancer: &str) -> Result<Vec<Listener>> {
    let request = aws
        .clients()
        .elb
        .describe_listeners()
        .load_balancer_arn(balancer);
    let call = aws.call(
        Api::Elb,
        "elasticloadbalancing:DescribeListeners",
        format!("`{balancer}`"),
    );
    let response = ignore_not_found(call.send(|| request.clone().send()).await)?;
    Ok(response
        .and_then(|response| response.listeners)
        .unwrap_or_default())
}

fn has_port(listener: &Listener, port: Port) -> bool {
    listener.port() == Some(port.listener.into())
}

pub(super) fn forwards(listener: &Listener, port: Port, target_group: &str) -> bool {
    let targets = listener
        .default_actions()
        .iter()
        .map(Action::target_group_arn);
    has_port(listener, port)
        && listener.protocol == Some(ProtocolEnum::Tcp)
        && targets.eq([Some(target_group)])
}

/// Deletes the listeners on all other ports.
pub(super) async fn delete_others(
    aws: &Aws,
    balancer: &str,
    ports: &[(Port, String)],
) -> Result<()> {
    for listener in list(aws, balancer).await? {
        if !ports.iter().any(|(port, _)| has_port(&listener, *port)) {
            let request = aws
                .clients()
                .elb
                .delete_listener()
                .set_listener_arn(listener.listener_arn);
            let call = aws.call(
                Api::Elb,
                "elasticloadbalancing:DeleteListener",
                format!("a listener of `{balancer}`"),
            );
            ignore_not_found(call.send(|| request.clone().send()).await)?;
        }
    }
    Ok(())
}
