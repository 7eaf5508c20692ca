//! The resources that IAM checks a request for, and their condition keys (service authorization
//! reference).
//!
//! A resource that does not exist has no tags. Buckets have none for IAM, unless they opt in, and
//! neither have Route 53's objects. `iam:PassRole` gets none, because AWS calls the result
//! unreliable (IAM user guide, "Grant a user permissions to pass a role").

use sandbox_core::xml::Element;

use super::super::ec2::profiles;
use super::super::ec2::tags::{self, Tags};
use super::policy::Permission;
use crate::cloud::{Cloud, caller};
use crate::moto::arns::to_moto_arn;
use crate::moto::{Caller, ELBV2_VERSION, IAM_VERSION};
use crate::wire::parameters::Parameters;
use crate::wire::request::{Request, Service};

/// The types of EC2's resources, by the start of their IDs.
const EC2_TYPES: [(&str, &str); 14] = [
    ("ami", "image"),
    ("eipalloc", "elastic-ip"),
    ("eni", "network-interface"),
    ("i", "instance"),
    ("igw", "internet-gateway"),
    ("lt", "launch-template"),
    ("nat", "natgateway"),
    ("rtb", "route-table"),
    ("sg", "security-group"),
    ("snap", "snapshot"),
    ("subnet", "subnet"),
    ("vol", "volume"),
    ("vpc", "vpc"),
    ("vpce", "vpc-endpoint"),
];

/// Returns each permission once for each resource that it is checked for.
pub(super) async fn resolve(
    cloud: &Cloud,
    request: &Request,
    account: &str,
    required: Vec<Permission>,
) -> Vec<Permission> {
    let caller = caller(request, account);
    let mut resolved = Vec::new();
    for (index, permission) in required.into_iter().enumerate() {
        let permission = with_request_tags(permission, request);
        let action = permission.action.as_str();
        let on_resources = match request.service {
            _ if action == "iam:PassRole" => Vec::new(),
            Service::Iam => vec![in_iam(cloud, caller, request, permission.clone()).await],
            Service::S3 => in_s3(request, &with_owner(cloud, request, account, &permission)),
            Service::AutoScaling => of_groups(cloud, caller, request, &permission),
            // All permissions after the first apply to the resource that is being created.
            _ if index > 0 => as_part_of_creation(request, &permission),
            Service::Ec2 => in_ec2(cloud, caller, request, &permission).await,
            Service::Elbv2 => of_load_balancers(cloud, caller, request, &permission).await,
            Service::Route53 => of_zones(request, &permission),
            Service::Ssm | Service::Other => named_in_json(caller, request, &permission)
                .into_iter()
                .collect(),
            _ => Vec::new(),
        };
        if on_resources.is_empty() {
            resolved.push(permission);
        } else {
            resolved.extend(on_resources);
        }
    }
    resolved
}

fn on(permission: &Permission, resource: String, tags: &Tags) -> Permission {
    let permission = Permission {
        resource,
        ..permission.clone()
    };
    tags.iter().fold(permission, |permission, (key, value)| {
        permission.with(format!("aws:ResourceTag/{key}"), value)
    })
}

fn with_request_tags(permission: Permission, request: &Request) -> Permission {
    let parameters = &request.parameters;
    let mut tags = parameters.tags("Tag");
    tags.extend(parameters.tags("Tags"));
    tags.extend(
        parameters
            .structures("TagSpecification")
            .iter()
            .flat_map(|specification| specification.tags("Tag")),
    );
    tags.iter().fold(permission, |it, (key, value)| {
        it.with(format!("aws:RequestTag/{key}"), value)
            .with("aws:TagKeys", key)
    })
}

fn as_part_of_creation(request: &Request, permission: &Permission) -> Vec<Permission> {
    match (request.service, permission.action.as_str()) {
        // As for the actions of EC2. AWS' sample for copying snapshots between partitions needs it.
        (Service::Ebs, _) => vec![on(
            &permission.clone().with("ec2:CreateAction", &request.action),
            format!("arn:aws:ec2:{}::snapshot/*", request.region),
            &Tags::new(),
        )],
        (_, "ec2:CreateTags") => vec![permission.clone().with("ec2:CreateAction", &request.action)],
        (_, "elasticloadbalancing:AddTags") => {
            vec![
                permission
                    .clone()
                    .with("elasticloadbalancing:CreateAction", &request.action),
            ]
        }
        _ => Vec::new(),
    }
}

async fn in_ec2(
    cloud: &Cloud,
    caller: Caller<'_>,
    request: &Request,
    permission: &Permission,
) -> Vec<Permission> {
    let action = request.action.as_str();
    if action.starts_with("Describe") && !action.ends_with("Attribute") {
        return Vec::new();
    }
    let mut all = Vec::new();
    // IDs in tags, rules and templates are not the resources of the request.
    let is_content = |key: &str| {
        ["Tag", "IpPermissions", "LaunchTemplateData"]
            .iter()
            .any(|start| key.starts_with(start))
    };
    let values = request
        .parameters
        .iter()
        .filter(|(key, _)| !is_content(key))
        .map(|(_, value)| value);
    let template = request
        .parameters
        .get("LaunchTemplateName")
        .and_then(|name| template_id(cloud, caller, name));
    let instance = request
        .parameters
        .get("AssociationId")
        .and_then(|id| profiles::instance_of(cloud, id));
    for id in values.chain(template.as_deref()).chain(instance.as_deref()) {
        let Some((start, digits)) = id.split_once('-') else {
            continue;
        };
        let kind = EC2_TYPES.iter().find(|(known, _)| {
            *known == start && digits.bytes().all(|digit| digit.is_ascii_hexdigit())
        });
        if let Some((_, kind)) = kind {
            let owner = if ["image", "snapshot"].contains(kind) {
                ""
            } else {
                caller.account
            };
            let tags = tags::of(cloud, caller, id).await.unwrap_or_default();
            all.push(on(
                permission,
                format!("arn:aws:ec2:{}:{owner}:{kind}/{id}", caller.region),
                &tags,
            ));
        }
    }
    for new in request.parameters.structures("TagSpecification") {
        let kind = new.get("ResourceType").unwrap_or_default();
        let resource = format!("arn:aws:ec2:{}:{}:{kind}/*", caller.region, caller.account);
        all.push(on(permission, resource, &Tags::new()));
    }
    all
}

fn template_id(cloud: &Cloud, caller: Caller<'_>, name: &str) -> Option<String> {
    let state = cloud.state();
    let mut templates = state.launch_templates.iter();
    templates
        .find(|(_, it)| {
            it.account == caller.account && it.region == caller.region && it.name == name
        })
        .map(|(id, _)| id.clone())
}

fn tags_in(response: &Element) -> Tags {
    let tags = response.all("Tags").into_iter().flat_map(Element::elements);
    tags.map(|tag| {
        (
            tag.text_of("Key").to_owned(),
            tag.text_of("Value").to_owned(),
        )
    })
    .collect()
}

async fn of_load_balancers(
    cloud: &Cloud,
    caller: Caller<'_>,
    request: &Request,
    permission: &Permission,
) -> Vec<Permission> {
    let mut all = Vec::new();
    if request.action.starts_with("Describe") {
        return all;
    }
    for (_, arn) in request
        .parameters
        .iter()
        .filter(|(key, _)| !key.contains('.') || key.starts_with("ResourceArns"))
    {
        if arn.starts_with("arn:aws:elasticloadbalancing:") {
            let query = Parameters::of(
                "DescribeTags",
                ELBV2_VERSION,
                &[("ResourceArns.member.1", &to_moto_arn(arn))],
            );
            let response = cloud
                .moto
                .query("elasticloadbalancing", caller, &query)
                .await;
            all.push(on(
                permission,
                arn.to_owned(),
                &response.as_ref().map_or_default(tags_in),
            ));
        }
    }
    all
}

fn of_groups(
    cloud: &Cloud,
    caller: Caller<'_>,
    request: &Request,
    permission: &Permission,
) -> Vec<Permission> {
    let names = request
        .parameters
        .iter()
        .filter(|(key, _)| *key == "AutoScalingGroupName" || key.ends_with(".ResourceId"));
    let names = names.filter(|_| !request.action.starts_with("Describe"));
    let state = cloud.state();
    let on_group = |(_, name): (&str, &str)| {
        let group = state.groups.get(&(
            caller.account.to_owned(),
            caller.region.to_owned(),
            name.to_owned(),
        ));
        let tags = group
            .iter()
            .flat_map(|group| &group.tags)
            .map(|(key, (value, _))| (key.clone(), value.clone()))
            .collect();
        let region = caller.region;
        let account = caller.account;
        on(
            permission,
            format!(
                "arn:aws:autoscaling:{region}:{account}:autoScalingGroup:*:autoScalingGroupName/{name}"
            ),
            &tags,
        )
    };
    names.map(on_group).collect()
}

fn of_zones(request: &Request, permission: &Permission) -> Vec<Permission> {
    let zone = request
        .target
        .strip_prefix("/2013-04-01/hostedzone/")
        .and_then(|rest| rest.split(['/', '?']).next());
    zone.map(|id| {
        on(
            permission,
            format!("arn:aws:route53:::hostedzone/{id}"),
            &Tags::new(),
        )
    })
    .into_iter()
    .collect()
}

/// Finds the queue, rule, secret or public parameter of a request.
fn named_in_json(
    caller: Caller<'_>,
    request: &Request,
    permission: &Permission,
) -> Option<Permission> {
    let body: serde_json::Value = serde_json::from_slice(&request.body).ok()?;
    let keys = [
        "Name",
        "QueueName",
        "QueueUrl",
        "ResourceARN",
        "Rule",
        "SecretId",
    ];
    let path = keys.iter().find_map(|key| body[key].as_str())?;
    let name = path.rsplit('/').next()?;
    let region = caller.region;
    let account = caller.account;
    let resource = match request.service_name.as_str() {
        "events" => format!("arn:aws:events:{region}:{account}:rule/{name}"),
        // The ARN of a secret ends with six random characters.
        "secretsmanager" => {
            format!("arn:aws:secretsmanager:{region}:{account}:secret:{path}-a1B2c3")
        }
        "sqs" => format!("arn:aws:sqs:{region}:{account}:{name}"),
        "ssm" => format!("arn:aws:ssm:{region}::parameter{path}"),
        _ => return None,
    };
    Some(on(permission, resource, &Tags::new()))
}

/// Adds the account of the bucket. A new one belongs to the caller.
fn with_owner(
    cloud: &Cloud,
    request: &Request,
    caller: &str,
    permission: &Permission,
) -> Permission {
    let state = cloud.state();
    let bucket = state.buckets.get(&request.bucket);
    let owner = bucket.map_or(caller, |bucket| &bucket.account);
    permission.clone().with("s3:ResourceAccount", owner)
}

fn in_s3(request: &Request, permission: &Permission) -> Vec<Permission> {
    let action = permission.action.as_str();
    let bucket = format!("arn:aws:s3:::{}", request.bucket);
    if action.starts_with("kms:") {
        vec![permission.clone().with(
            "kms:ViaService",
            &format!("s3.{}.amazonaws.com", request.region),
        )]
    } else if request.bucket.is_empty() || action.contains("Account") {
        Vec::new()
    } else if request.action == "DeleteObjects" {
        request
            .tree()
            .all("Key")
            .iter()
            .map(|key| on(permission, format!("{bucket}/{}", key.text()), &Tags::new()))
            .collect()
    } else if request.key.is_empty() {
        vec![on(permission, bucket, &Tags::new())]
    } else {
        vec![on(
            permission,
            format!("{bucket}/{}", request.key),
            &Tags::new(),
        )]
    }
}

async fn in_iam(
    cloud: &Cloud,
    caller: Caller<'_>,
    request: &Request,
    permission: Permission,
) -> Permission {
    let parameters = &request.parameters;
    let getters = [
        ("InstanceProfileName", "GetInstanceProfile"),
        ("RoleName", "GetRole"),
        ("OpenIDConnectProviderArn", "ListOpenIDConnectProviderTags"),
    ];
    let query = getters.iter().find_map(|&(key, action)| {
        Some(Parameters::of(
            action,
            IAM_VERSION,
            &[(key, parameters.get(key)?)],
        ))
    });
    let existing = match query {
        Some(query) => cloud.moto.query("iam", caller, &query).await.ok(),
        None => None,
    };
    let resolved = on(
        &permission,
        permission.resource.clone(),
        &existing.as_ref().map_or_default(tags_in),
    );
    let attached = existing.as_ref().and_then(|role| {
        role.all("PermissionsBoundaryArn")
            .first()
            .map(|arn| arn.text())
    });
    match parameters.get("PermissionsBoundary").or(attached) {
        Some(arn) => resolved.with("iam:PermissionsBoundary", arn),
        None => resolved,
    }
}
