//! Launch templates. EC2 hardly validates their content: mistakes only show when an instance is
//! launched (EC2 user guide, "Restrictions for Amazon EC2 launch templates").

use std::time::Instant;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use sandbox_core::xml::Element;

use super::tags::{self, Tags};
use crate::cloud::{Cloud, caller};
use crate::state::State;
use crate::state::launch_templates::{LaunchTemplate, Version};
use crate::wire::parameters::Parameters;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

/// The actions of this module.
pub(crate) const ACTIONS: &[&str] = &[
    "CreateLaunchTemplate",
    "CreateLaunchTemplateVersion",
    "DeleteLaunchTemplate",
    "DescribeLaunchTemplateVersions",
    "DescribeLaunchTemplates",
];

/// Limit before base64. The code differs from that of `RunInstances`
/// (hashicorp/terraform-provider-aws#49234).
const USER_DATA_LIMIT: usize = 16 * 1024;

pub(crate) async fn execute(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let content = match request.action.as_str() {
        "CreateLaunchTemplate" => create(cloud, request, account).await?,
        "CreateLaunchTemplateVersion" => create_version(cloud, request, account)?,
        "DeleteLaunchTemplate" => {
            // This succeeds even if a group uses the template. The group then fails to launch
            // instances.
            let (id, template) = find(&cloud.state(), request, account)?;
            cloud.state().launch_templates.remove(&id);
            cloud
                .moto
                .ec2(
                    caller(request, account),
                    "DeleteLaunchTemplate",
                    &[("LaunchTemplateId", &id)],
                )
                .await?;
            summary("launchTemplate", &id, &template)
        }
        "DescribeLaunchTemplateVersions" => {
            let (id, template) = find(&cloud.state(), request, account)?;
            let mut set = Element::new("launchTemplateVersionSet");
            for name in request.parameters.list("LaunchTemplateVersion") {
                let missing = format!("Launch template version {name} does not exist.");
                let found = template.version(name).ok_or_else(|| {
                    AwsError::new("InvalidLaunchTemplateId.VersionNotFound", missing)
                });
                set.push(version_item("item", &id, &template, found?.0));
            }
            set
        }
        _ => list(cloud, request, account).await?,
    };
    Ok(Response::xml(
        &Element::new(&format!("{}Response", request.action))
            .leaf("requestId", "sandbox")
            .node(content),
    ))
}

/// Returns the visible template that a request names. The codes are from the EC2 API reference,
/// "Error codes".
fn find(
    state: &State,
    request: &Request,
    account: &str,
) -> Result<(String, LaunchTemplate), AwsError> {
    let id = request.parameters.get("LaunchTemplateId");
    let name = request.parameters.get("LaunchTemplateName");
    let Some(wanted) = id.or(name) else {
        let message =
            "The request must contain the parameter launchTemplateName or launchTemplateId";
        return Err(AwsError::new("MissingParameter", message));
    };
    let found = state.launch_templates.iter().find(|(own_id, template)| {
        let is_named = id == Some(own_id.as_str()) || name == Some(template.name.as_str());
        is_named
            && template.account == account
            && template.region == request.region
            && !state.is_hidden(own_id)
    });
    found
        .map(|(id, template)| (id.clone(), template.clone()))
        .ok_or_else(|| {
            let code = if id.is_some() {
                "InvalidLaunchTemplateId.NotFound"
            } else {
                "InvalidLaunchTemplateName.NotFoundException"
            };
            AwsError::new(
                code,
                format!("The specified launch template, {wanted}, does not exist."),
            )
        })
}

fn new_version(request: &Request) -> Result<Version, AwsError> {
    let data = request.parameters.below("LaunchTemplateData");
    if data.is_empty() {
        return Err(AwsError::new(
            "MissingParameter",
            "The request must contain the parameter LaunchTemplateData",
        ));
    }
    let user_data = STANDARD.decode(data.get("UserData").unwrap_or_default());
    if !user_data.is_ok_and(|bytes| bytes.len() <= USER_DATA_LIMIT) {
        return Err(AwsError::new(
            "InvalidUserData.Malformed",
            format!("User data is limited to {USER_DATA_LIMIT} bytes."),
        ));
    }
    for specification in data.structures("TagSpecification") {
        tags::check_tags(specification.tags("Tag").iter())?;
    }
    let text = |key: &str| request.parameters.get(key).map(str::to_owned);
    Ok(Version {
        description: text("VersionDescription").unwrap_or_default(),
        client_token: text("ClientToken"),
        data,
    })
}

async fn create(cloud: &Cloud, request: &Request, account: &str) -> Result<Element, AwsError> {
    let name = request
        .parameters
        .get("LaunchTemplateName")
        .unwrap_or_default();
    if !(3..=128).contains(&name.len())
        || !name
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || "().-/_".contains(c))
    {
        return Err(AwsError::new(
            "InvalidLaunchTemplateName.MalformedException",
            "The launch template name is invalid.",
        ));
    }
    let versions = vec![new_version(request)?];
    let template = LaunchTemplate {
        account: account.to_owned(),
        region: request.region.clone(),
        name: name.to_owned(),
        versions,
    };
    // moto refuses a second template of that name, and only stores the tags of templates that it
    // knows.
    let pairs = [
        ("LaunchTemplateName", name),
        ("LaunchTemplateData.InstanceType", "t3.micro"),
    ];
    let created = cloud
        .moto
        .ec2(caller(request, account), "CreateLaunchTemplate", &pairs)
        .await?;
    let id = created
        .at(&["launchTemplate", "launchTemplateId"])
        .map_or_default(Element::text)
        .to_owned();
    {
        let mut state = cloud.state();
        state.record_created(
            "CreateLaunchTemplate",
            &id,
            Instant::now() + cloud.config.timing.visible_after,
        );
        state.launch_templates.insert(id.clone(), template.clone());
    }
    let own: Tags = request
        .parameters
        .structures("TagSpecification")
        .iter()
        .flat_map(|it| it.tags("Tag"))
        .collect();
    tags::set(cloud, caller(request, account), &id, &own).await?;
    Ok(summary("launchTemplate", &id, &template))
}

fn create_version(cloud: &Cloud, request: &Request, account: &str) -> Result<Element, AwsError> {
    let version = new_version(request)?;
    let mut state = cloud.state();
    let (id, mut template) = find(&state, request, account)?;
    let replayed = template
        .versions
        .iter()
        .position(|it| it.client_token.is_some() && it.client_token == version.client_token);
    if replayed.is_none() {
        template.versions.push(version);
        state.record_created(
            "CreateLaunchTemplateVersion",
            &format!("{id}:{}", template.versions.len()),
            Instant::now(),
        );
        state.launch_templates.insert(id.clone(), template.clone());
    }
    Ok(version_item(
        "launchTemplateVersion",
        &id,
        &template,
        replayed.map_or(template.versions.len(), |index| index + 1),
    ))
}

/// `DescribeLaunchTemplates`, with the filter `tag-key`.
async fn list(cloud: &Cloud, request: &Request, account: &str) -> Result<Element, AwsError> {
    let filters = request.parameters.structures("Filter");
    if filters
        .iter()
        .any(|filter| filter.get("Name") != Some("tag-key"))
    {
        return Err(AwsError::new(
            "InvalidParameterValue",
            "The sandbox only has the filter 'tag-key' for launch templates",
        ));
    }
    let mut templates = cloud.state().launch_templates.clone();
    templates.retain(|id, it| {
        it.account == account && it.region == request.region && !cloud.state().is_hidden(id)
    });
    let mut set = Element::new("launchTemplates");
    for (id, template) in &templates {
        let own = tags::of(cloud, caller(request, account), id).await?;
        if filters.iter().all(|filter| {
            filter
                .list("Value")
                .iter()
                .any(|key| own.contains_key(*key))
        }) {
            set.push(summary("item", id, template).node(tags::tag_set(&own)));
        }
    }
    Ok(set)
}

fn summary(name: &str, id: &str, template: &LaunchTemplate) -> Element {
    Element::new(name)
        .leaf("launchTemplateId", id)
        .leaf("launchTemplateName", &template.name)
        .leaf("defaultVersionNumber", "1")
        .leaf("latestVersionNumber", &template.versions.len().to_string())
}

/// Describes a version with its image, user data and disks.
fn version_item(name: &str, id: &str, template: &LaunchTemplate, number: usize) -> Element {
    let item = Element::new(name)
        .leaf("launchTemplateId", id)
        .leaf("launchTemplateName", &template.name);
    let Some(Version {
        description, data, ..
    }) = template.versions.get(number.saturating_sub(1))
    else {
        return item;
    };
    let with = |element: Element, parameters: &Parameters, names: &[(&str, &str)]| {
        let present = names
            .iter()
            .filter_map(|(name, key)| Some((*name, parameters.get(key)?)));
        present.fold(element, |element, (name, value)| element.leaf(name, value))
    };
    let mut disks = Element::new("blockDeviceMappingSet");
    for disk in data.structures("BlockDeviceMapping") {
        let ebs = with(
            Element::new("ebs"),
            &disk,
            &[
                ("volumeSize", "Ebs.VolumeSize"),
                ("volumeType", "Ebs.VolumeType"),
                ("kmsKeyId", "Ebs.KmsKeyId"),
            ],
        );
        disks.push(with(Element::new("item"), &disk, &[("deviceName", "DeviceName")]).node(ebs));
    }
    let content = with(
        Element::new("launchTemplateData"),
        data,
        &[("imageId", "ImageId"), ("userData", "UserData")],
    );
    item.leaf("versionNumber", &number.to_string())
        .leaf("versionDescription", description)
        .node(content.node(disks))
}
