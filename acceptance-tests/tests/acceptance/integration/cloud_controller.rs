//! The cloud controller manager, the roles of nodes, and the objects that controllers create.

use acceptance_macros::acceptance;
use sandbox::ledger::Matcher;
use serde_json::{Value as Json, json};
use terraform_driver::{Kind, Workspace};
use test_support::versions::{KUBERNETES, PREVIOUS_KUBERNETES, without_patch};

use crate::harness::assertions::{self, cluster};
use crate::harness::aws;
use crate::harness::configuration::Configuration;
use crate::harness::imports::import_region_and_cluster;
use crate::harness::kubernetes;
use crate::harness::policies::documented_policy;
use crate::harness::world::World;

const CLUSTER_TAG: &str = "kubernetes.io/cluster/test-nyc1-demo";

fn configuration(world: &World, extra: &str) -> Configuration {
    world.cluster().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 1;
        extra.clone_into(&mut it.extra);
    })
}

/// Asserts that the controller has initialized all nodes, with the provider IDs of the cluster's
/// instances.
pub(crate) async fn nodes_are_initialized(workspace: &Workspace) {
    let objects = kubernetes::get(workspace, "/api/v1/nodes").await;
    let objects = objects["items"].as_array().unwrap();
    let cluster = cluster(workspace).await;
    for (name, node) in cluster["nodes"].as_object().unwrap() {
        let object = objects
            .iter()
            .find(|object| object["metadata"]["labels"]["inferadb.com/node"] == *name)
            .unwrap();
        let provider_id = format!(
            "aws:///{}/{}",
            node["zone"].as_str().unwrap(),
            node["instance_id"].as_str().unwrap()
        );
        assert_eq!(object["spec"]["providerID"], provider_id, "{name}");
        assert!(
            object["metadata"]["labels"]["topology.k8s.aws/zone-id"].is_string(),
            "{name} is not initialized"
        );
        assert!(
            !object["spec"]["taints"]
                .to_string()
                .contains("uninitialized"),
            "{name}"
        );
    }
}

async fn controller_image(workspace: &Workspace) -> String {
    let path = "/apis/apps/v1/namespaces/kube-system/daemonsets/cloud-controller-manager-aws";
    kubernetes::get(workspace, path).await["spec"]["template"]["spec"]["containers"][0]["image"]
        .to_string()
}

/// Returns the names of the instance profiles by the roles of their instances.
async fn profiles(world: &World) -> Json {
    let script = "instances = [i for r in \
                  boto3.client('ec2').describe_instances()['Reservations'] for i in \
                  r['Instances']]\nrole = lambda i: next(tag['Value'] for tag in i['Tags'] if \
                  tag['Key'] == 'inferadb.com/role')\nprint(json.dumps({role(i): \
                  i.get('IamInstanceProfile', {}).get('Arn', '').split('/')[-1] for i in \
                  instances}))";
    serde_json::from_str(&world.run_boto3(script).await).unwrap()
}

#[acceptance(aws)]
async fn initializes_nodes_and_follows_the_kubernetes_version(kind: Kind) {
    let world = World::start().await;
    let at = |version: &str| {
        configuration(&world, "").with_cluster(|it| version.clone_into(&mut it.kubernetes_version))
    };
    let controller_for = |version| format!("cloud-controller-manager:v{}.", without_patch(version));
    let workspace = world.workspace(kind, &at(PREVIOUS_KUBERNETES));
    workspace.apply().await.unwrap().succeeds();
    nodes_are_initialized(&workspace).await;
    assert_eq!(
        kubernetes::node_names(&workspace).await,
        world.inventory().await.machines()
    );
    assert!(
        controller_image(&workspace)
            .await
            .contains(&controller_for(PREVIOUS_KUBERNETES))
    );

    let inventory = world.inventory().await;
    let tagged = |kind: &str| {
        inventory
            .of(kind)
            .into_iter()
            .filter_map(|object| object.tags.get(CLUSTER_TAG))
            .collect::<Vec<_>>()
    };
    assert_eq!(tagged("instance"), ["owned"; 2]);
    assert_eq!(tagged("security-group"), ["owned"]);
    assert_eq!(tagged("subnet"), ["shared"; 3]);
    assert!(tagged("volume").is_empty() && tagged("load-balancer").is_empty());
    assert_eq!(
        ["elb", "internal-elb"].map(|role| aws::subnets_with_role(&inventory, role).len()),
        [3, 0]
    );

    assert_eq!(cluster(&workspace).await["registry_credentials"], true);
    for id in inventory.machines() {
        let config = assertions::parsed_config(&world.nodes().unwrap().config(&id).unwrap());
        let provider = &config["KubeCredentialProviderConfig"]["configuration"]["providers"][0];
        assert_eq!(provider["name"], "ecr-credential-provider", "{id}");
        assert!(
            provider["matchImages"]
                .as_array()
                .unwrap()
                .contains(&json!("*.dkr.ecr.*.amazonaws.com")),
            "{provider}"
        );
    }

    workspace.write("main.tf", &at(KUBERNETES).hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    assert!(
        controller_image(&workspace)
            .await
            .contains(&controller_for(KUBERNETES))
    );
    workspace.plan().await.unwrap().is_empty_plan();

    // The region outlives the cluster.
    workspace.write("main.tf", &world.region().hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    assert!(
        world
            .inventory()
            .await
            .0
            .iter()
            .all(|object| !object.tags.contains_key(CLUSTER_TAG))
    );
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(slow)]
async fn drained_nodes_are_excluded_from_the_load_balancers_of_services(kind: Kind) {
    const LABEL: &str = "node.kubernetes.io/exclude-from-external-load-balancers";
    let world = World::start().await;
    let integration = world.cloud().integration();
    let workspace = world.workspace(kind, &configuration(&world, integration));
    workspace.apply().await.unwrap().succeeds();
    let worker = cluster(&workspace).await["nodes"]["general-0"]["instance_id"]
        .as_str()
        .unwrap()
        .to_owned();
    let name = world
        .nodes()
        .unwrap()
        .with_kubernetes(&worker, |_, name| name.to_owned())
        .unwrap();
    let label = async || {
        kubernetes::get(&workspace, &format!("/api/v1/nodes/{name}")).await["metadata"]["labels"]
            [LABEL]
            .clone()
    };

    let reboots = r#"config_patches = [yamlencode({ machine = { env = { A = "b" } } })]"#;
    workspace
        .write(
            "main.tf",
            &configuration(&world, &[integration, reboots].concat()).hcl(),
        )
        .unwrap();
    world
        .kill_provider_at(
            &workspace,
            Matcher::talos("ApplyConfiguration")
                .with("dry_run", "false")
                .on(&worker),
        )
        .await;
    assert_eq!(label().await, "drained");
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(label().await, Json::Null);
}

#[acceptance(aws, slow)]
async fn instance_profiles_change_in_place(kind: Kind) {
    const BOUNDARY: &str = "arn:aws:iam::123456789012:policy/boundary";
    let world = World::start().await;
    let workspace = world.workspace(kind, &configuration(&world, ""));
    workspace.apply().await.unwrap().succeeds();
    let instances = world.inventory().await.machines();
    let managed = profiles(&world).await;

    // Somebody creates a profile of their own, attaches a policy to a role of the provider's, and
    // removes that role from its profile.
    let script = format!(
        "iam = boto3.client('iam')\n\
         iam.create_role(RoleName='nodes', AssumeRolePolicyDocument='{{}}')\n\
         iam.create_instance_profile(InstanceProfileName='nodes')\n\
         iam.get_waiter('role_exists').wait(RoleName='nodes')\n\
         iam.get_waiter('instance_profile_exists').wait(InstanceProfileName='nodes')\n\
         iam.add_role_to_instance_profile(InstanceProfileName='nodes', RoleName='nodes')\n\
         policy = {{'Version': '2012-10-17', 'Statement': [{{'Effect': 'Allow', 'Action': 'ssm:*', 'Resource': '*'}}]}}\n\
         iam.attach_role_policy(RoleName={name}, PolicyArn=iam.create_policy(PolicyName='ssm', PolicyDocument=json.dumps(policy))['Policy']['Arn'])\n\
         iam.remove_role_from_instance_profile(InstanceProfileName={name}, RoleName={name})",
        name = managed["control-plane"]
    );
    world.run_boto3(&script).await;
    workspace.plan().await.unwrap().has_changes();

    let own = format!(
        "aws {{\nworker_instance_profile = \"nodes\"\n  permissions_boundary = \"{BOUNDARY}\"\n}}\n  tags = {{ team = \"a\" }}"
    );
    workspace
        .write("main.tf", &configuration(&world, &own).hcl())
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(
        profiles(&world).await,
        json!({ "control-plane": managed["control-plane"], "worker": "nodes" })
    );
    let inventory = world.inventory().await;
    assert_eq!(inventory.machines(), instances);
    for kind in ["role", "instance-profile"] {
        let objects: Vec<_> = inventory
            .of(kind)
            .into_iter()
            .map(|object| (json!(object.name), object.tags.get("team")))
            .collect();
        assert_eq!(
            objects,
            [
                (managed["control-plane"].clone(), Some(&"a".to_owned())),
                (json!("nodes"), None)
            ],
            "{kind}"
        );
    }

    let imported = workspace.copy().unwrap();
    import_region_and_cluster(&imported).await;
    imported.plan().await.unwrap().is_empty_plan();
    assert_eq!(
        cluster(&imported).await["aws"]["permissions_boundary"],
        BOUNDARY
    );

    let both = "aws {\ncontrol_plane_instance_profile = \"nodes\"\n  worker_instance_profile = \"nodes\"\n}";
    imported
        .write("main.tf", &configuration(&world, both).hcl())
        .unwrap();
    imported.apply().await.unwrap().succeeds();
    assert_eq!(
        profiles(&world).await,
        json!({ "control-plane": "nodes", "worker": "nodes" })
    );
    let inventory = world.inventory().await;
    assert_eq!(
        (inventory.machines(), inventory.of("instance-profile").len()),
        (instances, 1)
    );

    imported.destroy().await.unwrap().succeeds();
    let left: Vec<String> = world
        .inventory()
        .await
        .0
        .into_iter()
        .map(|object| object.name)
        .collect();
    assert_eq!(left, ["nodes", "nodes"]);
}

/// Creates what the controllers create for two Services and a claim, and a volume of another
/// cluster.
pub(crate) async fn create_objects_of_controllers(world: &World, cluster: &Json) {
    let script = format!(
        r"
ec2, elb, elbv2 = boto3.client('ec2'), boto3.client('elb'), boto3.client('elbv2')
nodes, tags = {group}, [{{'Key': '{CLUSTER_TAG}', 'Value': 'owned'}}]
subnet = ec2.describe_subnets(Filters=[{{'Name': 'tag-key', 'Values': ['{CLUSTER_TAG}']}}])['Subnets'][0]
vpc, subnets = subnet['VpcId'], [subnet['SubnetId']]
specification = lambda kind, tags: [{{'ResourceType': kind, 'Tags': tags}}]
group = ec2.create_security_group(GroupName='k8s-elb-a1', Description='a1', VpcId=vpc, TagSpecifications=specification('security-group', tags))['GroupId']
ec2.authorize_security_group_ingress(GroupId=nodes, IpPermissions=[
    {{'IpProtocol': '-1', 'UserIdGroupPairs': [{{'GroupId': group}}]}},
    {{'IpProtocol': 'udp', 'FromPort': 30000, 'ToPort': 32767, 'UserIdGroupPairs': [{{'GroupId': group}}]}}])
elb.create_load_balancer(LoadBalancerName='a1', Subnets=subnets, SecurityGroups=[group], Tags=tags,
    Listeners=[{{'Protocol': 'TCP', 'LoadBalancerPort': 80, 'InstanceProtocol': 'TCP', 'InstancePort': 31000}}])
network = elbv2.create_load_balancer(Name='a2', Type='network', Subnets=subnets, Tags=tags)['LoadBalancers'][0]['LoadBalancerArn']
targets = elbv2.create_target_group(Name='k8s-a2', Protocol='TCP', Port=31001, VpcId=vpc, Tags=tags)['TargetGroups'][0]['TargetGroupArn']
time.sleep(0.3)  # until they are visible
elbv2.create_listener(LoadBalancerArn=network, Protocol='TCP', Port=8081, DefaultActions=[{{'Type': 'forward', 'TargetGroupArn': targets}}])
claim = [{{'Key': 'kubernetes.io/created-for/pvc/' + key, 'Value': value}} for key, value in [('namespace', 'db'), ('name', 'data-0')]]
claim.append({{'Key': 'KubernetesCluster', 'Value': '{CLUSTER_TAG}'.split('/')[-1]}})
for size, tags in [(64, tags + claim), (8, [{{'Key': 'kubernetes.io/cluster/other', 'Value': 'owned'}}])]:
    ec2.create_volume(AvailabilityZone=subnet['AvailabilityZone'], Size=size, TagSpecifications=specification('volume', tags))
",
        group = cluster["anchor_id"]
    );
    world.run_boto3(&script).await;
}

pub(crate) async fn remaining_kinds(world: &World) -> Vec<String> {
    world
        .inventory()
        .await
        .0
        .into_iter()
        .map(|object| object.kind)
        .collect()
}

#[acceptance(aws)]
async fn destroy_deletes_volumes_if_that_was_applied_before(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &configuration(&world, ""));
    workspace.apply().await.unwrap().succeeds();
    create_objects_of_controllers(&world, &cluster(&workspace).await).await;
    world.aws().set_policy(Some(documented_policy()));
    let before = world.ledger().newest();
    workspace
        .write(
            "main.tf",
            &configuration(&world, "delete_volumes = true").hcl(),
        )
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    world.assert_unchanged_since(before);

    workspace.write("main.tf", &world.region().hcl()).unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["will be deleted with their data", "`db/data-0`"]);
    workspace.apply_plan().await.unwrap().succeeds();
    workspace.destroy().await.unwrap().succeeds();
    assert_eq!(
        remaining_kinds(&world).await,
        ["volume"],
        "only that of the other cluster is left"
    );
}

#[acceptance(aws)]
async fn the_plan_reports_what_would_keep_nodes_from_working(kind: Kind) {
    let world = World::start().await;
    let plan = async |configuration: Configuration| {
        world.workspace(kind, &configuration).plan().await.unwrap()
    };
    let issuer = r#"yamlencode({ apiVersion = "v1alpha1", kind = "KubeServiceAccountConfig", issuer = { issuerURL = "https://example.com" } })"#;
    let patched = configuration(&world, "")
        .with_cluster(|it| it.control_plane_extra = format!("config_patches = [{issuer}]"));
    plan(patched)
        .await
        .fails()
        .says(&["conflicts with `cloud_integration`", "`oidc_issuer_url`"]);
    let without = configuration(&world, "cloud_integration = false\n  delete_volumes = true");
    plan(without)
        .await
        .fails()
        .says(&["`delete_volumes` has no effect without `cloud_integration`"]);

    world.set_instance_quota(Some(5));
    let pool = "worker_pool {\nname = \"spot\"\nmachine_type = \"large\"\ncount = 3\nspot {\n\
                on_demand_base = 1\n}\n}";
    plan(configuration(&world, pool))
        .await
        .has_changes()
        .warns(&[
            "instances\" is 10, but must be 28: 0 in use, 20 new, 8 for a spare node",
            "Running On-Demand Standard",
        ])
        .warns(&[
            "Requests\" is 10, but must be 24: 0 in use, 16 new",
            "Spot Instance Requests",
        ]);
}
