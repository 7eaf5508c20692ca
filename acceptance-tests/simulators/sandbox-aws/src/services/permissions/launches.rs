//! What IAM checks when an Auto Scaling group gets a launch template (Auto Scaling user guide,
//! "Control Amazon EC2 launch template usage in Auto Scaling groups").
//!
//! The caller must be allowed to pass the role of that version. Later versions are never checked.

use super::super::ec2::profiles;
use super::policy::Permission;
use crate::cloud::Cloud;
use crate::wire::request::Request;

/// The parameters that can name a launch template.
const TEMPLATES: [&str; 2] = [
    "LaunchTemplate",
    "MixedInstancesPolicy.LaunchTemplate.LaunchTemplateSpecification",
];

/// Adds the condition keys to the request's own action, and the permission for the instance profile.
pub(super) fn complete(
    cloud: &Cloud,
    request: &Request,
    account: &str,
    mut required: Vec<Permission>,
) -> Vec<Permission> {
    if !["CreateAutoScalingGroup", "UpdateAutoScalingGroup"].contains(&request.action.as_str()) {
        return required;
    }
    let parameters = &request.parameters;
    let mut own = required.remove(0);
    if let Some(name) = parameters.get("LaunchConfigurationName") {
        own = own.with("autoscaling:LaunchConfigurationName", name);
    }
    let templates = TEMPLATES.map(|key| parameters.below(key));
    for template in templates.iter().filter(|it| {
        it.get("LaunchTemplateId")
            .or(it.get("LaunchTemplateName"))
            .is_some()
    }) {
        let version = template.get("Version").unwrap_or("$Default");
        let is_number = version.parse::<u32>().is_ok().to_string();
        own = own.with("autoscaling:LaunchTemplateVersionSpecified", &is_number);
        let state = cloud.state();
        let profile = template
            .get("LaunchTemplateId")
            .and_then(|id| state.launch_templates.get(id)?.version(version))
            .and_then(|(_, data)| data.get(profiles::NAME));
        // The provider's profiles have roles of the same name.
        required.extend(profile.map(|name| Permission::on_role("iam:PassRole", account, name)));
    }
    required.insert(0, own);
    required
}
