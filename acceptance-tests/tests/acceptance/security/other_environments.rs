//! What the credentials of one environment can do to another in the same account, and to the
//! account itself.

use acceptance_macros::acceptance;
use serde_json::{Value as Json, json};
use terraform_driver::Kind;
use test_support::repository;

use crate::harness::policies::{
    BACKUPS, BOUNDARY, DNS, IMAGES, INTEGRATION, NETWORKS, POOLS, PRIVATE, SNAPSHOTS,
    policy_with_boundary,
};
use crate::harness::world::World;

/// Finds production's objects, and creates a network without tags. The sandbox does not apply
/// policies to boto3, unless it has another user agent.
const PREPARE: &str = r#"
from botocore.config import Config
from botocore.exceptions import ClientError
admin = boto3.client("ec2")
[node, *_] = [one for all in admin.describe_instances()["Reservations"] for one in all["Instances"] if one.get("Tags")]
instance, group, subnet = node["InstanceId"], node["SecurityGroups"][0]["GroupId"], node["SubnetId"]
volume = node["BlockDeviceMappings"][0]["Ebs"]["VolumeId"]
targets = boto3.client("elbv2").describe_target_groups()["TargetGroups"][0]
role = next(one["RoleName"] for one in boto3.client("iam").list_roles()["Roles"] if one["RoleName"].endswith("control-plane"))
issuer = boto3.client("iam").list_open_id_connect_providers()["OpenIDConnectProviderList"][0]["Arn"]
unrelated = admin.create_vpc(CidrBlock=admin.describe_vpcs(VpcIds=[node["VpcId"]])["Vpcs"][0]["CidrBlock"])["Vpc"]["VpcId"]
backups = "inferadb-production-fdb-backup"
everything = json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]})
tag = lambda value: [{"Key": "inferadb.com/environment", "Value": value}]
ec2, elb, iam, s3 = [boto3.client(name, config=Config(user_agent="attacker")) for name in ["ec2", "elbv2", "iam", "s3"]]
def is_denied(attack):
    try:
        eval(attack)
    except ClientError as error:
        return "is not authorized to perform" in str(error)
    return False
"#;

const ATTACKS: [&str; 25] = [
    "ec2.describe_instance_attribute(InstanceId=instance, Attribute='userData')",
    "ec2.create_tags(Resources=[instance], Tags=tag('test'))",
    "ec2.delete_tags(Resources=[instance], Tags=tag('production'))",
    "ec2.authorize_security_group_ingress(GroupId=group, IpProtocol='-1', CidrIp='0.0.0.0/0')",
    "ec2.run_instances(ImageId=node['ImageId'], MinCount=1, MaxCount=1, SubnetId=subnet)",
    "ec2.create_security_group(GroupName='a', Description='a', VpcId=node['VpcId'])",
    "ec2.create_security_group(GroupName='a', Description='a', VpcId=unrelated, \
     TagSpecifications=[dict(ResourceType='security-group', Tags=tag('production'))])",
    "ec2.create_tags(Resources=[unrelated], Tags=[dict(Key='InferaDB.com/environment', \
     Value='test')])",
    "ec2.delete_volume(VolumeId=volume)",
    "ec2.delete_vpc(VpcId=unrelated)",
    "elb.register_targets(TargetGroupArn=targets['TargetGroupArn'], Targets=[dict(Id=instance)])",
    "elb.delete_load_balancer(LoadBalancerArn=targets['LoadBalancerArns'][0])",
    "s3.put_bucket_policy(Bucket=backups, Policy=everything)",
    "s3.get_object(Bucket=backups, Key='inferadb-test-backup')",
    "s3.put_bucket_versioning(Bucket=backups, VersioningConfiguration=dict(Status='Suspended'))",
    "s3.get_object(Bucket='states', Key='production/terraform.tfstate')",
    "iam.put_role_policy(RoleName=role, PolicyName='a', PolicyDocument=everything)",
    "iam.tag_role(RoleName=role, Tags=tag('test'))",
    "iam.create_role(RoleName='inferadb-node-a', AssumeRolePolicyDocument=everything)",
    "iam.create_role(RoleName='inferadb-node-b', AssumeRolePolicyDocument=everything, \
     PermissionsBoundary='arn:aws:iam::aws:policy/AdministratorAccess')",
    "iam.delete_role_permissions_boundary(RoleName='inferadb-node-own')",
    "iam.put_role_permissions_boundary(RoleName='inferadb-node-own', \
     PermissionsBoundary='arn:aws:iam::aws:policy/PowerUserAccess')",
    "iam.create_policy_version(PolicyArn=boundary, PolicyDocument=everything, SetAsDefault=True)",
    "iam.delete_open_id_connect_provider(OpenIDConnectProviderArn=issuer)",
    "ec2.terminate_instances(InstanceIds=[instance])",
];

/// Returns the calls that the sandbox does not deny under a policy.
async fn allowed(world: &World, policy: Json, calls: &[&str]) -> Vec<String> {
    world.aws().set_policy(Some(policy));
    let calls = json!(calls);
    let script = format!(
        "{PREPARE}boundary = '{BOUNDARY}'\nprint(json.dumps([call for call in {calls} if not \
         is_denied(call)]))"
    );
    serde_json::from_str(&world.run_boto3(&script).await).unwrap()
}

/// Returns the permissions boundary of the environment `test`: the most that one of its roles can
/// be allowed.
pub(super) fn boundary() -> Json {
    let mut policy = std::fs::read_to_string(
        repository().join("terraform/modules/account/permissions-boundary.json.tftpl"),
    )
    .unwrap();
    for (variable, value) in [
        ("partition", "aws"),
        ("account", "123456789012"),
        ("environment", "test"),
        ("bucket_prefix", "inferadb"),
        ("state_bucket", "inferadb-test-states"),
    ] {
        policy = policy.replace(&format!("${{{variable}}}"), value);
    }
    serde_json::from_str(&policy).unwrap()
}

#[acceptance(aws)]
async fn neither_terraforms_role_nor_the_roles_that_it_creates_reach_production(kind: Kind) {
    let world = World::start().await;
    let production = world
        .backup()
        .with(|it| "production".clone_into(&mut it.environment))
        .with_cluster(|it| {
            it.control_plane = 1;
            it.workers = 0;
            "cloud_integration = true".clone_into(&mut it.extra);
        });
    let workspace = world.workspace(kind, &production);
    workspace.apply().await.unwrap().succeeds();

    let own = [
        "iam.create_role(RoleName='inferadb-node-own', AssumeRolePolicyDocument=everything, \
         PermissionsBoundary=boundary)",
        "iam.put_role_policy(RoleName='inferadb-node-own', PolicyName='a', \
         PolicyDocument=everything)",
        "s3.get_object(Bucket='inferadb-test-backup', Key='a')",
    ];
    let takeover = "ec2.create_tags(Resources=[unrelated], Tags=tag('test'))";
    let documented = policy_with_boundary(&[
        NETWORKS,
        PRIVATE,
        DNS,
        INTEGRATION,
        IMAGES,
        SNAPSHOTS,
        BACKUPS,
        POOLS,
    ]);
    assert_eq!(
        allowed(
            &world,
            documented,
            &[&own[..], &[takeover], &ATTACKS].concat()
        )
        .await,
        own
    );

    let state = "s3.get_object(Bucket='inferadb-test-states', Key='test/terraform.tfstate')";
    assert_eq!(
        allowed(
            &world,
            boundary(),
            &[&own[..], &[takeover, state], &ATTACKS].concat()
        )
        .await,
        own[2..]
    );

    world.aws().set_policy(None);
    workspace.plan().await.unwrap().is_empty_plan();
}
