//! What the credentials of an environment can do to objects that belong to no environment.

use acceptance_macros::acceptance;
use serde_json::{Value as Json, json};
use terraform_driver::Kind;
use test_support::repository;

use super::other_environments::boundary;
use crate::harness::policies::{IMAGES, INTEGRATION, POOLS, policy_with_boundary};
use crate::harness::world::World;

/// Creates objects with and without the tags of the environment `test`. The sandbox does not apply
/// policies to boto3, unless it has another user agent.
const PREPARE: &str = r#"
from botocore.config import Config
from botocore.exceptions import ClientError
admin = boto3.client("ec2")
def once_visible(call, **parameters):
    deadline = time.monotonic() + 30
    while True:
        try:
            return call(**parameters)
        except ClientError as error:
            if ".NotFound" not in str(error) or time.monotonic() > deadline:
                raise
            time.sleep(0.05)
tags = lambda key, value: [{"Key": key, "Value": value}]
own, of_cluster = tags("inferadb.com/environment", "test"), tags("KubernetesCluster", "test-nyc1-demo")
create_volume = lambda client, tags: client.create_volume(
    AvailabilityZone="us-east-1a", Size=1, TagSpecifications=[dict(ResourceType="volume", Tags=tags)])["VolumeId"]
volume, own_volume = create_volume(admin, tags("team", "billing")), create_volume(admin, of_cluster)
snapshot = once_visible(admin.create_snapshot, VolumeId=volume)["SnapshotId"]
template = admin.create_launch_template(LaunchTemplateName=volume, LaunchTemplateData={"InstanceType": "m5.large"},
    TagSpecifications=[dict(ResourceType="launch-template", Tags=own)])["LaunchTemplate"]["LaunchTemplateId"]
once_visible(admin.create_launch_template_version, LaunchTemplateId=template, LaunchTemplateData={"IamInstanceProfile": {"Name": "administrator"}})
once_visible(admin.create_launch_template_version, LaunchTemplateId=template, LaunchTemplateData={"InstanceType": "m5.large"})
ec2, scaling, s3 = [boto3.client(name, config=Config(user_agent="attacker")) for name in ["ec2", "autoscaling", "s3"]]
create_group = lambda **source: scaling.create_auto_scaling_group(AutoScalingGroupName="inferadb-a", MinSize=0, MaxSize=0, **source)
version = lambda **version: dict(LaunchTemplateId=template, **version)
mixed = lambda specification: dict(LaunchTemplate=dict(LaunchTemplateSpecification=specification))
tag_group = lambda name: scaling.create_or_update_tags(Tags=[dict(own[0], ResourceId=name, ResourceType="auto-scaling-group")])
def is_denied(call):
    try:
        eval(call)
    except ClientError as error:
        return "is not authorized to perform" in str(error)
    return False
"#;

/// Asserts that a policy allows the usual calls, and none of the attacks.
async fn assert_allows_only(world: &World, policy: Json, usual: &[&str], attacks: &[&str]) {
    world.aws().set_policy(Some(policy));
    let calls = json!([usual, attacks].concat());
    let script =
        format!("{PREPARE}print(json.dumps([call for call in {calls} if not is_denied(call)]))");
    let allowed: Vec<String> = serde_json::from_str(&world.run_boto3(&script).await).unwrap();
    assert_eq!(allowed, usual);
}

#[acceptance(aws)]
async fn terraforms_role_gets_no_other_instance_profile_and_no_untagged_data(_: Kind) {
    let world = World::start().await;
    let usual = [
        "create_group(MixedInstancesPolicy=mixed(version(Version='3')))",
        "tag_group('inferadb-a')",
        "ec2.delete_volume(VolumeId=own_volume)",
    ];
    let attacks = [
        "create_group(MixedInstancesPolicy=mixed(version(Version='2')))",
        // A new version would then have the administrator's profile.
        "create_group(MixedInstancesPolicy=mixed(version(Version='$Latest')))",
        "create_group(LaunchTemplate=version(Version='$Default'))",
        "create_group(LaunchTemplate=version())",
        "create_group(LaunchConfigurationName='of-others')",
        "tag_group('billing')",
        "ec2.create_tags(Resources=[snapshot], Tags=own)",
        "ec2.create_tags(Resources=[volume], Tags=of_cluster)",
        "ec2.delete_tags(Resources=[volume], Tags=tags('team', 'billing'))",
        "ec2.associate_iam_instance_profile(InstanceId='i-0123456789abcdef0', \
         IamInstanceProfile={'Name': 'inferadb-node-a'})",
        "ec2.delete_volume(VolumeId=volume)",
    ];
    let policy = policy_with_boundary(&[INTEGRATION, IMAGES, POOLS]);
    assert_allows_only(&world, policy, &usual, &attacks).await;

    let usual = [
        "create_volume(ec2, of_cluster)",
        "ec2.attach_volume(VolumeId=own_volume, InstanceId='i-0123456789abcdef0', Device='xvdb')",
        "scaling.set_desired_capacity(AutoScalingGroupName='inferadb-a', DesiredCapacity=0)",
    ];
    let attacks = [
        "ec2.attach_volume(VolumeId=volume, InstanceId='i-0123456789abcdef0', Device='xvdb')",
        "ec2.create_tags(Resources=[volume], Tags=of_cluster)",
        "scaling.set_desired_capacity(AutoScalingGroupName='billing', DesiredCapacity=0)",
        "ec2.delete_volume(VolumeId=volume)",
    ];
    assert_allows_only(&world, boundary(), &usual, &attacks).await;
}

#[acceptance(aws)]
async fn no_state_goes_to_a_bucket_of_another_account(_: Kind) {
    let world = World::start().await;
    let create = |bucket: &str| {
        format!(
            "s3 = boto3.client('s3')\ns3.create_bucket(Bucket='{bucket}')\n\
             grant = dict(Effect='Allow', Action='s3:*', Resource='arn:aws:s3:::{bucket}/*', \
             Principal={{'AWS': 'arn:aws:iam::123456789012:root'}})\n\
             s3.put_bucket_policy(Bucket='{bucket}', Policy=json.dumps(dict(Statement=[grant])))"
        )
    };
    world.run_boto3(&create("inferadb-states-own")).await;
    world
        .run_boto3_in(1, &create("inferadb-states-taken"))
        .await;

    let path = repository().join("terraform/modules/ci-roles/policies/other/hashicorp-aws.json");
    let mut policy: Json = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
    let states = json!({ "Effect": "Allow", "Action": ["s3:*", "kms:*"], "Resource": "*" });
    policy["Statement"].as_array_mut().unwrap().push(states);
    let usual = ["s3.put_object(Bucket='inferadb-states-own', Key='a')"];
    let attacks = [
        "s3.put_object(Bucket='inferadb-states-taken', Key='a')",
        "s3.get_object(Bucket='inferadb-states-taken', Key='a')",
    ];
    assert_allows_only(&world, policy, &usual, &attacks).await;
}
