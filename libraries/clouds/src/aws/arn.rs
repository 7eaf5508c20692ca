//! Amazon Resource Names (ARNs). Each validator returns the message for the user as its error.

type Validation = Result<(), String>;

/// Path of the service-linked roles for Auto Scaling.
const AUTOSCALING_ROLES: &str = "role/aws-service-role/autoscaling.amazonaws.com/";

/// The parts of `arn:PARTITION:SERVICE:REGION:ACCOUNT:RESOURCE` (IAM user guide, "Identify AWS
/// resources with ARNs").
pub struct Arn<'a> {
    /// Such as `aws` or `aws-cn`.
    pub partition: &'a str,
    service: &'a str,
    /// Empty for global services, such as IAM.
    region: &'a str,
    /// `aws` for AWS managed policies.
    account: &'a str,
    /// Can contain colons.
    pub resource: &'a str,
}

impl<'a> Arn<'a> {
    /// Returns `None` if the text is not an ARN.
    pub fn parse(text: &'a str) -> Option<Self> {
        match text.splitn(6, ':').collect::<Vec<_>>()[..] {
            ["arn", partition, service, region, account, resource] => Some(Self {
                partition,
                service,
                region,
                account,
                resource,
            }),
            _ => None,
        }
    }

    /// Returns whether this is an object of IAM whose name follows `prefix`, such as `role/`.
    fn is_iam(&self, prefix: &str) -> bool {
        self.service == "iam"
            && self.region.is_empty()
            && self
                .resource
                .strip_prefix(prefix)
                .is_some_and(|name| !name.is_empty())
    }
}

/// Returns the region in an ARN, or `None` if the text is not an ARN.
#[must_use]
pub fn region(text: &str) -> Option<&str> {
    Arn::parse(text).map(|arn| arn.region)
}

/// Validates the ARN of an IAM role.
///
/// # Errors
///
/// If the text does not have the form `arn:PARTITION:iam::ACCOUNT:role/NAME`.
pub fn validate_role(text: &str) -> Validation {
    let is_account = |id: &str| id.len() == 12 && id.bytes().all(|c| c.is_ascii_digit());
    if Arn::parse(text).is_some_and(|arn| {
        arn.is_iam("role/") && arn.partition.starts_with("aws") && is_account(arn.account)
    }) {
        return Ok(());
    }
    Err(format!(
        "`{text}` is not the ARN of a role. Use a value such as \
         `arn:aws:iam::123456789012:role/deploy`."
    ))
}

/// Validates the ARN of a service-linked role for Auto Scaling.
///
/// # Errors
///
/// If the text is anything else, including the ARN of another role.
pub fn validate_autoscaling_role(text: &str) -> Validation {
    if Arn::parse(text).is_some_and(|arn| arn.is_iam(AUTOSCALING_ROLES)) {
        return Ok(());
    }
    Err(format!(
        "`{text}` is not the ARN of a service-linked role for Auto Scaling. Use a value such as \
         `arn:aws:iam::123456789012:{AUTOSCALING_ROLES}AWSServiceRoleForAutoScaling_SUFFIX`."
    ))
}

/// Validates the ARN of an IAM policy.
///
/// # Errors
///
/// If the text does not have the form `arn:PARTITION:iam::ACCOUNT:policy/NAME`.
pub fn validate_policy(text: &str) -> Validation {
    if Arn::parse(text).is_some_and(|arn| arn.is_iam("policy/")) {
        return Ok(());
    }
    Err(format!(
        "`{text}` is not the ARN of an IAM policy. Use a value such as \
         `arn:aws:iam::123456789012:policy/boundary`."
    ))
}

/// Validates the ARN of a customer managed KMS key or of its alias.
///
/// # Errors
///
/// If the text is anything else, including the alias of an AWS managed key.
pub fn validate_kms_key(text: &str) -> Validation {
    match Arn::parse(text)
        .filter(|arn| arn.service == "kms")
        .map(|arn| arn.resource)
    {
        Some(key) if key.starts_with("alias/aws/") => Err(format!(
            "`{text}` is an AWS managed key, which every role in the account can use. Use a \
             customer managed key."
        )),
        Some(key) if key.starts_with("key/") || key.starts_with("alias/") => Ok(()),
        _ => Err(format!(
            "`{text}` is not the ARN of a KMS key. Use a value such as \
             `arn:aws:kms:us-east-1:123456789012:key/ID`."
        )),
    }
}

/// Validates the ID of an account.
pub fn validate_account_id(text: &str) -> Validation {
    if text.len() == 12 && text.bytes().all(|byte| byte.is_ascii_digit()) {
        return Ok(());
    }
    Err(format!(
        "`{text}` is not the ID of an AWS account. Use 12 digits, such as `123456789012`."
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_no_region_in_a_key_id() {
        assert_eq!(
            region("arn:aws:kms:us-east-1:123456789012:key/1-2"),
            Some("us-east-1")
        );
        assert_eq!(region("1-2"), None);
    }

    #[test]
    fn accepts_only_arns_of_roles() {
        for right in [
            "arn:aws:iam::123456789012:role/deploy",
            "arn:aws-us-gov:iam::123456789012:role/team/deploy",
        ] {
            assert_eq!(validate_role(right), Ok(()), "{right}");
        }
        for wrong in [
            "foo",
            "",
            "arn:aws:iam::123456789012:user/me",
            "arn:aws:iam::1:role/a",
            "arn:aws:iam::123456789012:role/",
        ] {
            assert!(validate_role(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn refuses_roles_that_are_not_linked_to_auto_scaling() {
        let linked = "arn:aws:iam::123456789012:role/aws-service-role/autoscaling.amazonaws.com/AWSServiceRoleForAutoScaling_a";
        assert_eq!(validate_autoscaling_role(linked), Ok(()));
        assert!(validate_autoscaling_role("arn:aws:iam::123456789012:role/autoscaling").is_err());
    }

    #[test]
    fn accepts_customer_and_aws_managed_policies() {
        assert_eq!(
            validate_policy("arn:aws:iam::123456789012:policy/team/boundary"),
            Ok(())
        );
        assert_eq!(
            validate_policy("arn:aws:iam::aws:policy/PowerUserAccess"),
            Ok(())
        );
        for wrong in [
            "boundary",
            "arn:aws:iam::123456789012:policy/",
            "arn:aws:iam::123456789012:role/boundary",
        ] {
            assert!(validate_policy(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn refuses_what_is_not_a_kms_key() {
        assert_eq!(
            validate_kms_key("arn:aws:kms:us-east-1:123456789012:key/1-2"),
            Ok(())
        );
        assert_eq!(
            validate_kms_key("arn:aws-us-gov:kms:us-gov-east-1:123456789012:alias/etcd"),
            Ok(())
        );
        assert!(validate_kms_key("alias/etcd").is_err());
        assert!(
            validate_kms_key("arn:aws:kms:us-east-1:123456789012:alias/aws/s3")
                .unwrap_err()
                .contains("customer managed")
        );
        assert!(validate_kms_key("arn:aws:s3:::bucket").is_err());
    }
}
