//! The difference between moto's ARNs of load balancers and those of AWS.

/// Converts moto's ARNs to those of AWS: moto creates all load balancers as application load
/// balancers.
pub(crate) fn to_aws_arn(text: &str) -> String {
    text.replace(":loadbalancer/app/", ":loadbalancer/net/")
        .replace(":listener/app/", ":listener/net/")
}

pub(crate) fn to_moto_arn(text: &str) -> String {
    text.replace(":loadbalancer/net/", ":loadbalancer/app/")
        .replace(":listener/net/", ":listener/app/")
}
