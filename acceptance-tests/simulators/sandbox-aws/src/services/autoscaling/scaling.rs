//! Keeps each group at its desired capacity, and its instances in its target groups.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use sandbox_core::ledger::{Ledger, Plane};
use time::OffsetDateTime;

use crate::cloud::Cloud;
use crate::moto::arns::to_aws_arn;
use crate::moto::{Caller, EC2_VERSION};
use crate::services::ec2::tags::Tags;
use crate::services::ec2::{instances, run_instances};
use crate::services::elbv2::targets;
use crate::state::State;
use crate::state::auto_scaling_groups::{Group, Key, Launch, Lifecycle, Member, invalid};
use crate::state::instances::Phase;
use crate::wire::parameters::Parameters;
use crate::wire::request::{Request, Service};
use crate::wire::response::AwsError;

/// Pause between two rounds.
const INTERVAL: Duration = Duration::from_millis(100);
/// Pause after a failed launch.
const RETRY_AFTER: Duration = Duration::from_secs(1);
/// Auto Scaling sets this tag on the instances of a group, and removes it when they are detached.
const GROUP_TAG: &str = "aws:autoscaling:groupName";

/// Runs until the cloud stops.
pub(crate) async fn run(cloud: Arc<Cloud>) {
    let rounds = async {
        loop {
            tokio::time::sleep(INTERVAL).await;
            let keys: Vec<Key> = cloud.state().groups.keys().cloned().collect();
            for key in keys {
                // No request changes the group while this works on a copy.
                let _writing = cloud.writing.lock().await;
                let Some(mut group) = cloud.state().groups.get(&key).cloned() else {
                    continue;
                };
                advance(&cloud, &key, &mut group).await;
                resize(&cloud, &key, &mut group).await;
                let mut state = cloud.state();
                if group.is_deleted && group.members.is_empty() {
                    state.groups.remove(&key);
                } else {
                    state.groups.insert(key, group);
                }
            }
        }
    };
    tokio::select! {
        () = cloud.stop.cancelled() => {}
        () = rounds => {}
    }
}

/// Returns a request of Auto Scaling to another service.
fn request(group: &Group, action: &str, pairs: &[(&str, &str)]) -> Request {
    let mut request = group.origin.clone();
    request.service = Service::Ec2;
    request.service_name = "ec2".into();
    request.action = action.into();
    request.parameters = Parameters::of(action, EC2_VERSION, pairs);
    // moto finds the service in the signature.
    let signature = request
        .headers
        .get(http::header::AUTHORIZATION)
        .and_then(|value| value.to_str().ok());
    if let Some(signature) =
        signature.and_then(|text| text.replace("/autoscaling/", "/ec2/").parse().ok())
    {
        request
            .headers
            .insert(http::header::AUTHORIZATION, signature);
    }
    request
}

/// Moves each instance to its next state.
async fn advance(cloud: &Arc<Cloud>, key: &Key, group: &mut Group) {
    for (id, mut member) in std::mem::take(&mut group.members) {
        let phase = cloud
            .state()
            .instances
            .get(&id)
            .map_or(Phase::Terminated, |instance| instance.phase);
        let is_healthy = phase <= Phase::Running && !cloud.state().impaired.contains_key(&id);
        member.lifecycle = match member.lifecycle {
            _ if phase == Phase::Terminated => continue,
            _ if group.is_deleted || phase == Phase::ShuttingDown => Lifecycle::Terminating,
            Lifecycle::Detaching(until) if until <= Instant::now() => {
                let caller = Caller {
                    account: &key.0,
                    region: &key.1,
                };
                let _ = cloud
                    .moto
                    .ec2(
                        caller,
                        "DeleteTags",
                        &[("ResourceId.1", &id), ("Tag.1.Key", GROUP_TAG)],
                    )
                    .await;
                group.detached.insert(id, member);
                continue;
            }
            Lifecycle::Waiting(until) if until <= Instant::now() => Lifecycle::Terminating,
            Lifecycle::Pending | Lifecycle::InService if !is_healthy => leave(group),
            Lifecycle::Pending if phase == Phase::Running => Lifecycle::InService,
            other => other,
        };
        update_targets(cloud, group, &id, &mut member);
        if member.lifecycle == Lifecycle::Terminating && phase < Phase::ShuttingDown {
            let _ = instances::terminate(
                cloud,
                &request(group, "TerminateInstances", &[("InstanceId.1", &id)]),
                &key.0,
            );
        }
        group.members.insert(id, member);
    }
}

/// An instance must run in a zone of the group, and belong to no other. The desired capacity grows,
/// but not above the maximum (user guide, "Detach or attach instances").
pub(super) async fn attach(
    cloud: &Cloud,
    key: &Key,
    parameters: &Parameters,
) -> Result<(), AwsError> {
    let caller = Caller {
        account: &key.0,
        region: &key.1,
    };
    for id in parameters.list("InstanceIds") {
        {
            let mut state = cloud.state();
            let is_member = state
                .groups
                .values()
                .any(|group| group.members.contains_key(id));
            let instance = state.instances.get(id).cloned();
            let group = state
                .groups
                .get_mut(key)
                .ok_or_else(|| invalid("AutoScalingGroup name not found"))?;
            if is_member
                || !instance
                    .is_some_and(|it| it.phase == Phase::Running && it.subnet == group.subnet)
            {
                return Err(invalid(format!(
                    "Instance {id} is not in correct state or zone."
                )));
            }
            if group.desired >= group.max {
                return Err(invalid(
                    "To attach 1 instance, please update the AutoScalingGroup sizes appropriately.",
                ));
            }
            let member = group
                .detached
                .remove(id)
                .ok_or_else(|| invalid("The sandbox attaches only former members"))?;
            group.desired += 1;
            group.members.insert(
                id.to_owned(),
                Member {
                    lifecycle: Lifecycle::Pending,
                    ..member
                },
            );
        }
        let tag = [
            ("ResourceId.1", id),
            ("Tag.1.Key", GROUP_TAG),
            ("Tag.1.Value", &key.2),
        ];
        let _ = cloud.moto.ec2(caller, "CreateTags", &tag).await;
    }
    Ok(())
}

/// Returns the state of an instance that the group has chosen to terminate.
fn leave(group: &Group) -> Lifecycle {
    let seconds = group
        .hooks
        .values()
        .map(|hook| hook.seconds)
        .max()
        .unwrap_or(0);
    Lifecycle::Waiting(Instant::now() + Duration::from_secs(seconds))
}

/// Registers an instance once. If somebody deregisters it, the group does not notice.
fn update_targets(cloud: &Cloud, group: &Group, id: &str, member: &mut Member) {
    let desired = if member.lifecycle == Lifecycle::InService {
        group.target_groups.clone()
    } else {
        BTreeSet::new()
    };
    for arn in desired.symmetric_difference(&member.registered) {
        let Some(own) = cloud
            .state()
            .target_groups
            .keys()
            .find(|own| to_aws_arn(own) == *arn)
            .cloned()
        else {
            continue;
        };
        let request = request(
            group,
            "",
            &[("TargetGroupArn", &own), ("Targets.member.1.Id", id)],
        );
        let _ = if desired.contains(arn) {
            targets::register(cloud, &request)
        } else {
            targets::deregister(cloud, &request)
        };
    }
    member.registered = desired;
}

/// Launches or removes one instance.
async fn resize(cloud: &Arc<Cloud>, key: &Key, group: &mut Group) {
    let active: Vec<&Member> = group
        .members
        .values()
        .filter(|member| member.lifecycle.is_active())
        .collect();
    if active.len() > group.desired {
        let leaving = leave(group);
        if let Some(member) = group
            .members
            .values_mut()
            .find(|member| member.lifecycle.is_active())
        {
            member.lifecycle = leaving;
        }
        return;
    }
    let may_launch = !group.is_deleted
        && !group.suspended.contains("Launch")
        && group.retries_at.is_none_or(|at| at <= Instant::now());
    if active.len() == group.desired || !may_launch {
        return;
    }
    let has_base = active.iter().filter(|member| !member.is_spot).count()
        >= group.distribution_number("OnDemandBaseCapacity");
    let is_spot = has_base && group.distribution_number("OnDemandPercentageAboveBaseCapacity") == 0;
    // Spot Instances get the last type, so that no client can rely on getting the first.
    let instance_type = if is_spot {
        group.instance_types.last()
    } else {
        group.instance_types.first()
    }
    .cloned()
    .unwrap_or_default();
    let result = launch(cloud, key, group, &instance_type, is_spot).await;
    match &result {
        Ok(id) => {
            let member = Member {
                lifecycle: Lifecycle::Pending,
                instance_type,
                is_spot,
                registered: BTreeSet::new(),
            };
            group.members.insert(id.clone(), member);
        }
        Err(_) => group.retries_at = Some(Instant::now() + RETRY_AFTER),
    }
    let result = result.map_err(|reason| format!("{reason} Launching EC2 instance failed."));
    group.launches.push(Launch {
        at: OffsetDateTime::now_utc(),
        result,
    });
}

/// Returns the ID of a new instance, or the reason for the failure.
async fn launch(
    cloud: &Arc<Cloud>,
    key: &Key,
    group: &Group,
    instance_type: &str,
    is_spot: bool,
) -> Result<String, String> {
    let mut request = {
        let state = cloud.state();
        if let Some(reason) = state.spot_refusal.as_ref().filter(|_| is_spot) {
            return Err(format!("Could not launch Spot Instances. {reason}"));
        }
        if !group.target_groups.iter().all(|arn| {
            state
                .target_groups
                .keys()
                .any(|own| to_aws_arn(own) == *arn)
        }) {
            return Err(
                "One or more target groups not found. Validating load balancer configuration \
                 failed."
                    .to_owned(),
            );
        }
        launch_request(&state, key, group, instance_type, is_spot)?
    };
    // A separate ledger, because that of the sandbox only records the calls of clients.
    let ticket = Ledger::new().begin(Plane::Cloud, "ec2", "RunInstances", serde_json::Value::Null);
    let response = run_instances::run(cloud, &mut request, &key.0, &ticket)
        .await
        .map_err(|error| error.message)?;
    let id = response
        .tree()
        .at(&["instancesSet", "item", "instanceId"])
        .map(|id| id.text().to_owned());
    id.ok_or_else(|| response.code())
}

/// Returns the `RunInstances` request for the group's launch template, or what is wrong with the
/// template.
pub(super) fn launch_request(
    state: &State,
    key: &Key,
    group: &Group,
    instance_type: &str,
    is_spot: bool,
) -> Result<Request, String> {
    let (id, version) = &group.template;
    let template = state
        .launch_templates
        .get(id)
        .filter(|it| (&it.account, &it.region) == (&key.0, &key.1) && !state.is_hidden(id));
    let template = template.ok_or_else(|| {
        format!("The specified launch template, with template ID {id}, does not exist.")
    })?;
    let (number, data) = template
        .version(version)
        .ok_or("The specified launch template version does not exist.")?;
    // User guide, "Troubleshoot Amazon EC2 Auto Scaling: Launch templates".
    if !data.below("InstanceMarketOptions").is_empty() {
        return Err(
            "Incompatible launch template: You cannot use a launch template that is set to \
             request Spot Instances with a mixed instances policy."
                .to_owned(),
        );
    }
    let mut pairs: Vec<(&str, &str)> = data.iter().collect();
    let subnet = if data.entries("NetworkInterface").is_empty() {
        "SubnetId"
    } else {
        "NetworkInterface.1.SubnetId"
    };
    pairs.extend([
        ("MinCount", "1"),
        ("MaxCount", "1"),
        ("InstanceType", instance_type),
        (subnet, &group.subnet),
    ]);
    pairs.extend(is_spot.then_some(("InstanceMarketOptions.MarketType", "spot")));
    let mut request = request(group, "RunInstances", &pairs);

    let specifications = data.entries("TagSpecification");
    let of_instance = specifications
        .iter()
        .find(|(_, prefix)| data.get(&format!("{prefix}.ResourceType")) == Some("instance"));
    let prefix = of_instance.map_or_else(
        || format!("TagSpecification.{}", specifications.len() + 1),
        |(_, prefix)| prefix.clone(),
    );
    let mut tags: Tags = data.tags(&format!("{prefix}.Tag"));
    tags.extend(
        group
            .tags
            .iter()
            .filter(|(_, (_, propagates))| *propagates)
            .map(|(key, (value, _))| (key.clone(), value.clone())),
    );
    let system = [
        (GROUP_TAG, key.2.clone()),
        ("aws:ec2launchtemplate:id", id.clone()),
        ("aws:ec2launchtemplate:version", number.to_string()),
    ];
    tags.extend(system.map(|(key, value)| (key.to_owned(), value)));
    request
        .parameters
        .set(&format!("{prefix}.ResourceType"), "instance");
    for (index, (key, value)) in tags.iter().enumerate() {
        request
            .parameters
            .set(&format!("{prefix}.Tag.{}.Key", index + 1), key);
        request
            .parameters
            .set(&format!("{prefix}.Tag.{}.Value", index + 1), value);
    }
    Ok(request)
}
