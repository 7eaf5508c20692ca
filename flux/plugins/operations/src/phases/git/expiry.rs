//! Asks a Git host when a token expires. All calls block.

use inferadb_fleet::http::Client;
use serde_json::Value as Json;
use time::{Duration, OffsetDateTime};

use crate::output::duration::parse_time;
use crate::output::secret::Secret;

/// Returns `None` if the token does not expire, or if its host does not say so. Only the host of
/// the repository gets the token, and only if its prefix names a known API.
pub(super) fn of_token(git_url: &str, token: &Secret) -> Option<OffsetDateTime> {
    let (scheme, rest) = git_url.split_once("://")?;
    let origin = format!("{scheme}://{}", rest.split('/').next()?);
    let authorization = Secret::from(format!("Bearer {}", token.expose()));
    let get = |url: &str| {
        let client = Client::for_server(url).ok()?;
        let response = client.send(url, "application/json", Some(authorization.expose()));
        response.ok().filter(|response| response.status == 200)
    };
    let has_prefix = |prefix| token.expose().starts_with(prefix);
    let time = if has_prefix("github_pat_") || has_prefix("ghp_") {
        let api = match origin.as_str() {
            "https://github.com" => "https://api.github.com".to_owned(),
            _ => format!("{origin}/api/v3"),
        };
        let response = get(&format!("{api}/rate_limit"))?;
        github_time(response.header("github-authentication-token-expiration"))?
    } else if has_prefix("glpat-") {
        let response = get(&format!("{origin}/api/v4/personal_access_tokens/self"))?;
        let token: Json = serde_json::from_slice(&response.body).ok()?;
        parse_time(&format!("{}T00:00:00Z", token["expires_at"].as_str()?))?
    } else {
        return None;
    };
    // GitHub has sent the current time instead (google/go-github#3708).
    (time > OffsetDateTime::now_utc() + Duration::HOUR).then_some(time)
}

/// Parses `2030-01-01 12:00:00 UTC` and `2030-01-01 12:00:00 +0500`.
fn github_time(text: &str) -> Option<OffsetDateTime> {
    let (time, zone) = text.rsplit_once(' ')?;
    let zone = zone.replace("UTC", "+0000");
    let (hours, minutes) = zone.split_at_checked(3)?;
    parse_time(&format!("{}{hours}:{minutes}", time.replace(' ', "T")))
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use test_server::Response;

    use super::*;
    use crate::output::duration::format_time;

    #[test]
    fn asks_the_api_that_the_token_belongs_to() {
        let host = test_server::serve(|request| {
            let token = request.header("authorization").unwrap_or_default();
            let github = |time: &str| {
                Response::empty(200).with_header("GitHub-Authentication-Token-Expiration", time)
            };
            match (request.path.as_str(), token.trim_start_matches("Bearer ")) {
                ("/api/v3/rate_limit", "ghp_utc") => github("2999-01-02 03:00:00 UTC"),
                ("/api/v3/rate_limit", "github_pat_east") => github("2999-01-02 03:00:00 +0530"),
                ("/api/v3/rate_limit", "github_pat_past") => github("2020-01-02 03:00:00 UTC"),
                ("/api/v3/rate_limit", "ghp_forever") => Response::empty(200),
                ("/api/v4/personal_access_tokens/self", "glpat-a") => {
                    Response::json(200, &json!({ "expires_at": "2999-01-02" }))
                }
                (_, "glpat-refused") => Response::empty(403),
                _ => github("2999-12-31 00:00:00 UTC"),
            }
        });
        for (token, expected) in [
            ("ghp_utc", Some("2999-01-02T03:00:00Z")),
            ("github_pat_east", Some("2999-01-02T03:00:00+05:30")),
            ("glpat-a", Some("2999-01-02T00:00:00Z")),
            ("github_pat_past", None),
            ("ghp_forever", None),
            ("glpat-refused", None),
            ("of-another-host", None),
        ] {
            let time = of_token(&format!("http://{host}/a/b.git"), &token.to_owned().into());
            assert_eq!(time.map(format_time).as_deref(), expected, "{token}");
        }
    }
}
