//! Systems Manager: the public parameters that name the latest Amazon Linux images (user guide,
//! "Calling AMI public parameters in Parameter Store"). moto has the parameters of accounts. Its
//! public ones name images that the sandbox does not have.

use serde_json::json;

use crate::cloud::Cloud;
use crate::state::images::AMAZON_OWNER;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

const AMAZON_LINUX: &str = "/aws/service/ami-amazon-linux-latest/";

/// Whether a request reads a parameter of Amazon Linux.
pub(crate) fn reads_image(request: &Request) -> bool {
    request.action == "GetParameter"
        && request.json()["Name"]
            .as_str()
            .is_some_and(|name| name.starts_with(AMAZON_LINUX))
}

pub(crate) async fn execute(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    if !reads_image(request) {
        return cloud.moto.forward(request, account).await;
    }
    let input = request.json();
    let name = input["Name"].as_str().unwrap_or_default();
    let image = cloud.images.iter().find(|image| {
        let is_amazon_linux = image.owner == AMAZON_OWNER && image.region == request.region;
        is_amazon_linux
            && name
                == format!(
                    "{AMAZON_LINUX}al2023-ami-kernel-default-{}",
                    image.architecture
                )
    });
    let image = image.ok_or_else(|| AwsError::new("ParameterNotFound", ""))?;
    let arn = format!("arn:aws:ssm:{}::parameter{name}", request.region);
    let parameter = json!({ "Name": name, "ARN": arn, "Type": "String", "DataType": "text", "Value": image.id, "Version": 1 });
    Ok(Response::json(&json!({ "Parameter": parameter })))
}
