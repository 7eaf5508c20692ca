//! Sends the provider the requests of the Flux plugin.

use clouds::CloudRegion;
use provider_requests::Request;
use sandbox::cli_config;
use terraform_driver::{Workspace, ask_provider};

/// Asks with the credentials of a workspace.
pub(crate) async fn ask<R: Request>(
    workspace: &Workspace,
    target: R::Target,
    request: R,
) -> Result<R::Answer, String> {
    let provider = workspace.command(&cli_config::provider().unwrap());
    let answer = ask_provider(provider, target, request).await;
    answer.map_err(|error| error.to_string())
}

/// Parses a target such as `aws/us-east-1`.
pub(crate) fn location(text: &str) -> CloudRegion {
    let (cloud, region) = text.split_once('/').unwrap();
    CloudRegion::named(cloud.parse().unwrap(), region).unwrap()
}
