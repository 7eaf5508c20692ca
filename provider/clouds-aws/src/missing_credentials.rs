//! Explains why the SDK has no credentials.

use std::error::Error as StdError;

use aws_config::meta::ProviderChainError;
use aws_credential_types::provider::error::CredentialsError;
use clouds::aws::AwsSettings;
use error_causes::with_causes;

use super::failure::credentials_error;

/// Returns where the SDK has searched credentials, and why there are none. `error` is that of the
/// call that needs them.
pub(super) fn explain(settings: &AwsSettings, error: &(dyn StdError + 'static)) -> String {
    let places = places(settings);
    let Some(chain) = error_causes::chain(error)
        .find_map(|source| source.downcast_ref::<ProviderChainError<CredentialsError>>())
    else {
        let cause = credentials_error(error).map_or_else(|| with_causes(error), cause);
        let list: String = places
            .iter()
            .map(|(_, place)| format!("\n- {place}"))
            .collect();
        return format!("The provider could not get credentials: {cause}\n\nIt looks in:{list}");
    };
    let list: String = chain
        .attempts()
        .iter()
        .map(|attempt| {
            let place = places.iter().find(|(name, _)| *name == attempt.name());
            format!(
                "\n- {}: {}",
                place.map_or(attempt.name(), |(_, place)| place.as_str()),
                cause(attempt.error())
            )
        })
        .collect();
    format!("The provider found no credentials in:{list}")
}

/// Returns the places in which the SDK looks for credentials, each with the SDK's name for it.
fn places(settings: &AwsSettings) -> Vec<(&'static str, String)> {
    let profile = settings.profile.as_ref().map_or_else(
        || "the profile that AWS_PROFILE selects, or the default profile,".to_owned(),
        |name| format!("the profile `{name}`"),
    );
    let files: Vec<String> = settings
        .shared_config_files
        .iter()
        .chain(&settings.shared_credentials_files)
        .map(|file| file.display().to_string())
        .collect();
    let files = if files.is_empty() {
        "~/.aws/config and ~/.aws/credentials".to_owned()
    } else {
        files.join(", ")
    };
    let profile = ("Profile", format!("{profile} in {files}"));
    if settings.profile.is_some() {
        return vec![profile];
    }
    vec![
        (
            "Environment",
            "the environment (AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY)".to_owned(),
        ),
        profile,
        ("WebIdentityToken", "the web identity token".to_owned()),
        (
            "EcsContainer",
            "the container's credentials endpoint".to_owned(),
        ),
        (
            "Ec2InstanceMetadata",
            "the instance metadata service".to_owned(),
        ),
    ]
}

/// Returns the cause of an error. For a place without credentials, the SDK's own message is that a
/// "provider was not enabled".
fn cause(error: &CredentialsError) -> String {
    match (error, error.source()) {
        (CredentialsError::CredentialsNotLoaded(_), Some(source)) => with_causes(source),
        (CredentialsError::CredentialsNotLoaded(_), None) => "no credentials found".to_owned(),
        _ => with_causes(error),
    }
}

#[cfg(test)]
mod tests {
    use aws_config::meta::credentials::CredentialsProviderChain;
    use aws_credential_types::credential_fn::provide_credentials_fn;
    use aws_credential_types::provider::ProvideCredentials;

    use super::*;

    #[tokio::test]
    async fn lists_each_place_with_its_cause() {
        let unset = provide_credentials_fn(|| async {
            Err(CredentialsError::not_loaded("environment variable not set"))
        });
        let empty =
            provide_credentials_fn(|| async { Err(CredentialsError::not_loaded_no_source()) });
        let chain =
            CredentialsProviderChain::first_try("Environment", unset).or_else("Profile", empty);
        let error = chain.provide_credentials().await.unwrap_err();
        insta::assert_snapshot!(explain(&AwsSettings::default(), &error), @r"
        The provider found no credentials in:
        - the environment (AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY): environment variable not set
        - the profile that AWS_PROFILE selects, or the default profile, in ~/.aws/config and ~/.aws/credentials: no credentials found
        ");
    }

    #[test]
    fn a_requested_profile_is_the_only_place() {
        let settings = AwsSettings {
            profile: Some("ops".to_owned()),
            ..AwsSettings::default()
        };
        let error = CredentialsError::not_loaded("profile `ops` was not defined");
        insta::assert_snapshot!(explain(&settings, &error), @r"
        The provider could not get credentials: profile `ops` was not defined

        It looks in:
        - the profile `ops` in ~/.aws/config and ~/.aws/credentials
        ");
    }
}
