//! The rules for tags that several services share.

use super::request::{Request, Service};
use super::response::AwsError;

/// Validates tags of Elastic Load Balancing and IAM, which only accept the characters
/// `[\p{L}\p{Z}\p{N}_.:/=+\-@]`.
pub(crate) fn check_characters(request: &Request) -> Result<(), AwsError> {
    let tags = request.parameters.tags("Tags");
    if tags.len() > 50 {
        let code = if request.service == Service::Iam {
            "LimitExceeded"
        } else {
            "TooManyTags"
        };
        return Err(AwsError::new(
            code,
            "You've reached the limit on the number of tags per resource",
        ));
    }
    let is_allowed = |c: char| {
        c.is_alphanumeric() || (c.is_whitespace() && !c.is_control()) || "_.:/=+-@".contains(c)
    };
    for text in tags.iter().flat_map(|(key, value)| [key, value]) {
        if !text.chars().all(is_allowed) {
            return Err(AwsError::new(
                "ValidationError",
                format!(
                    "Value '{text}' at 'tags' failed to satisfy constraint: Member must satisfy regular expression pattern: [\\p{{L}}\\p{{Z}}\\p{{N}}_.:/=+\\-@]*"
                ),
            ));
        }
    }
    Ok(())
}
