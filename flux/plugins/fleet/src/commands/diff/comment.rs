//! Keeps one comment with the report on a pull request of GitHub, or a merge request of GitLab.
//!
//! <https://docs.github.com/en/rest/issues/comments>, <https://docs.gitlab.com/api/notes/>

use reqwest::Method;
use reqwest::header::{CONTENT_TYPE, HeaderValue};
use serde_json::{Value, json};
use zeroize::Zeroizing;

use crate::error::{Error, Result};
use crate::http::{Client, request};

const PAGE_SIZE: usize = 100;
const MAX_PAGES: usize = 100;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Forge {
    GitHub,
    GitLab,
}

/// The comment with one name on the pull request of this job.
pub struct Comment {
    forge: Forge,
    client: Client,
    api: String,
    authorization: Zeroizing<String>,
    /// The URL that lists and creates comments.
    list_url: String,
    /// With an ID, the URL of one comment.
    item_url: String,
    /// Its first line, which is not shown.
    marker: String,
}

impl Comment {
    /// Reads the variables of the job.
    pub fn of_job(name: &str) -> Result<Self> {
        let is_plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.');
        if name.is_empty() || !name.chars().all(is_plain) {
            return Err(Error::Usage(format!(
                "invalid `--comment={name}`: use letters, digits, `-`, `_` and `.`"
            )));
        }
        let (forge, api, token, list_url, item_url);
        if std::env::var_os("GITLAB_CI").is_some() {
            forge = Forge::GitLab;
            api = variable("CI_API_V4_URL")?;
            let project = variable("CI_MERGE_REQUEST_PROJECT_ID")?;
            let number = variable("CI_MERGE_REQUEST_IID")?;
            token = Zeroizing::new(variable("GITLAB_TOKEN")?);
            list_url = format!("{api}/projects/{project}/merge_requests/{number}/notes");
            item_url = list_url.clone();
        } else {
            forge = Forge::GitHub;
            api = variable("GITHUB_API_URL")?;
            let issues = format!("{api}/repos/{}/issues", variable("GITHUB_REPOSITORY")?);
            list_url = format!("{issues}/{}/comments", pull_request_number()?);
            item_url = format!("{issues}/comments");
            token = Zeroizing::new(variable("GITHUB_TOKEN")?);
        }
        Ok(Comment {
            forge,
            client: Client::for_server(&api)?,
            api,
            authorization: Zeroizing::new(["Bearer ", &token].concat()),
            list_url,
            item_url,
            marker: format!("<!-- flux inferadb: {name} -->"),
        })
    }

    /// Replaces the text. A text that is not `is_news` creates no comment.
    pub fn update(&self, text: &str, is_news: bool) -> Result<()> {
        let body = json!({"body": format!("{}\n{text}", self.marker)});
        let existing = self.find()?;
        let Some((first, others)) = existing.split_first() else {
            if is_news {
                self.call(Method::POST, &self.list_url, Some(&body))?;
            }
            return Ok(());
        };
        let method = match self.forge {
            Forge::GitHub => Method::PATCH,
            Forge::GitLab => Method::PUT,
        };
        self.call(method, &format!("{}/{first}", self.item_url), Some(&body))?;
        // Two jobs may have created one at the same time.
        for id in others {
            self.send(Method::DELETE, &format!("{}/{id}", self.item_url), None)?;
        }
        Ok(())
    }

    /// Returns the IDs of the comments with the marker, the oldest first. Anybody can write the
    /// marker, and could edit the report later, so only those of the token's user count.
    fn find(&self) -> Result<Vec<u64>> {
        let (status, user) = self.send(Method::GET, &format!("{}/user", self.api), None)?;
        let is_own = |comment: &Value| match self.forge {
            // The token of a workflow or an app has no user.
            Forge::GitHub if status != 200 => comment["user"]["type"] == "Bot",
            Forge::GitHub => comment["user"]["id"] == user["id"],
            Forge::GitLab => comment["author"]["id"] == user["id"],
        };
        let has_marker = |comment: &Value| {
            let body = comment["body"].as_str().unwrap_or_default();
            body.starts_with(&self.marker)
        };
        let mut ids = Vec::new();
        for page in 1..=MAX_PAGES {
            let url = format!("{}?per_page={PAGE_SIZE}&page={page}", self.list_url);
            let answer = self.call(Method::GET, &url, None)?;
            let comments = answer.as_array().map_or(&[][..], Vec::as_slice);
            let own = comments.iter().filter(|one| has_marker(one) && is_own(one));
            ids.extend(own.filter_map(|comment| comment["id"].as_u64()));
            if comments.len() < PAGE_SIZE {
                break;
            }
        }
        ids.sort_unstable();
        // A new comment can push another onto the next page.
        ids.dedup();
        Ok(ids)
    }

    /// Fails unless the request succeeds.
    fn call(&self, method: Method, url: &str, body: Option<&Value>) -> Result<Value> {
        let (status, answer) = self.send(method, url, body)?;
        let advice = match (status, self.forge) {
            (200..=299, _) => return Ok(answer),
            (401..=404, Forge::GitHub) => "Give the job the permission `pull-requests: write`.",
            (401..=404, Forge::GitLab) => "Set GITLAB_TOKEN to a token with the scope `api`.",
            _ => "Run the job again.",
        };
        Err(Error::Usage(format!(
            "cannot update the comment: {url} answers with HTTP {status}. {advice}"
        )))
    }

    fn send(&self, method: Method, url: &str, body: Option<&Value>) -> Result<(u16, Value)> {
        let mut request = request(url, "application/json", Some(&self.authorization))?;
        let media_type = HeaderValue::from_static("application/json");
        request.headers.insert(CONTENT_TYPE, media_type);
        request.method = method;
        request.body = body.map(|body| body.to_string().into_bytes());
        let response = self.client.execute(&request)?;
        let answer = serde_json::from_slice(&response.body).unwrap_or_default();
        Ok((response.status, answer))
    }
}

fn variable(name: &str) -> Result<String> {
    let value = std::env::var(name).ok().filter(|value| !value.is_empty());
    value.ok_or_else(|| {
        Error::Usage(format!(
            "`--comment` needs {name}. Run it for a pull request in GitHub Actions or GitLab CI, \
             with GITHUB_TOKEN or GITLAB_TOKEN."
        ))
    })
}

fn pull_request_number() -> Result<u64> {
    let path = variable("GITHUB_EVENT_PATH")?.into();
    let event = std::fs::read(&path).map_err(|source| Error::Read { path, source })?;
    let event: Value = serde_json::from_slice(&event).unwrap_or_default();
    event["pull_request"]["number"].as_u64().ok_or_else(|| {
        Error::Usage("`--comment` needs a pull request. Run the job on `pull_request`.".to_owned())
    })
}
