//! The addresses of S3, for programs that use buckets without this provider.

use aws_config::SdkConfig;
use aws_types::service_config::ServiceConfigKey;

use super::client::Aws;

/// Returns the host name of the endpoint that the S3 client uses, with the port if there is one.
pub(crate) fn host(aws: &Aws) -> String {
    custom_endpoint(aws).map_or_else(
        || default_host(aws.region()),
        |endpoint| host_of(&endpoint).to_owned(),
    )
}

/// Returns the URL that the S3 client uses instead of the address of AWS.
pub(crate) fn custom_endpoint(aws: &Aws) -> Option<String> {
    aws.settings()
        .endpoint("s3")
        .map(str::to_owned)
        .or_else(|| configured_endpoint(&aws.clients().config))
}

/// Returns the endpoint from the environment or the shared config file. The one for S3 comes first,
/// as in the SDK.
fn configured_endpoint(config: &SdkConfig) -> Option<String> {
    let key = ServiceConfigKey::builder()
        .service_id("S3")
        .env("AWS_ENDPOINT_URL")
        .profile("endpoint_url")
        .build()
        .ok()?;
    let for_s3 = config
        .service_config()
        .and_then(|services| services.load_config(key));
    for_s3.or_else(|| config.endpoint_url().map(str::to_owned))
}

fn host_of(endpoint: &str) -> &str {
    let host = endpoint
        .split_once("://")
        .map_or(endpoint, |(_, host)| host);
    host.split('/').next().unwrap_or(host)
}

/// Returns the host name of S3 in a region. The domain depends on the partition.
pub(crate) fn default_host(region: &str) -> String {
    let domain = match region.split('-').next() {
        Some("cn") => "amazonaws.com.cn",
        Some("eusc") => "amazonaws.eu",
        _ => "amazonaws.com",
    };
    format!("s3.{region}.{domain}")
}

#[cfg(test)]
mod tests {
    use aws_types::service_config::LoadServiceConfig;

    use super::*;

    /// An environment with `AWS_ENDPOINT_URL_S3`.
    #[derive(Debug)]
    struct S3Only;

    impl LoadServiceConfig for S3Only {
        fn load_config(&self, key: ServiceConfigKey<'_>) -> Option<String> {
            (key.service_id() == "S3" && key.env() == "AWS_ENDPOINT_URL")
                .then(|| "https://s3.example.com:9000/".to_owned())
        }
    }

    #[test]
    fn the_endpoint_for_s3_overrides_the_one_for_all_services() {
        let config = SdkConfig::builder()
            .endpoint_url("http://aws.example.com")
            .build();
        assert_eq!(
            configured_endpoint(&config).as_deref(),
            Some("http://aws.example.com")
        );
        let config = config.into_builder().service_config(S3Only).build();
        assert_eq!(
            configured_endpoint(&config).as_deref().map(host_of),
            Some("s3.example.com:9000")
        );
    }

    #[test]
    fn each_partition_has_its_domain() {
        assert_eq!(default_host("us-east-1"), "s3.us-east-1.amazonaws.com");
        assert_eq!(
            default_host("us-gov-west-1"),
            "s3.us-gov-west-1.amazonaws.com"
        );
        assert_eq!(default_host("cn-north-1"), "s3.cn-north-1.amazonaws.com.cn");
        assert_eq!(
            default_host("eusc-de-east-1"),
            "s3.eusc-de-east-1.amazonaws.eu"
        );
    }
}
