//! A server on loopback with the comments of one pull request, in the APIs of GitHub and GitLab:
//! <https://docs.github.com/en/rest/issues/comments>, <https://docs.gitlab.com/api/notes/>

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use serde_json::{Value, json};
use test_server::{Request, Response};

/// The only token that may write. On GitHub, it is that of a workflow.
pub const TOKEN: &str = "job-token";
/// The ID of the user of [`TOKEN`].
pub const BOT: u64 = 1;

/// The author and the text by ID.
type Comments = BTreeMap<u64, (u64, String)>;

/// Has pull request 7 of `team/fleet` on GitHub, and merge request 7 of project 3 on GitLab.
pub struct CommentServer {
    /// Of both APIs.
    pub url: String,
    comments: Arc<Mutex<Comments>>,
}

impl CommentServer {
    /// Starts the API of GitHub, or else that of GitLab.
    pub fn start(is_github: bool) -> Self {
        let comments = Arc::new(Mutex::default());
        let shared = Arc::clone(&comments);
        let address = test_server::serve(move |request| {
            let (status, body) = answer(is_github, request, &mut shared.lock().unwrap());
            Response::json(status, &body)
        });
        CommentServer {
            url: format!("http://{address}"),
            comments,
        }
    }

    /// Adds a comment of a user.
    pub fn add(&self, author: u64, text: &str) {
        add(&mut self.comments.lock().unwrap(), author, text);
    }

    /// Returns the texts of a user, the oldest first.
    pub fn texts_of(&self, user: u64) -> Vec<String> {
        let comments = self.comments.lock().unwrap();
        let own = comments.values().filter(|(author, _)| *author == user);
        own.map(|(_, text)| text.clone()).collect()
    }
}

fn add(comments: &mut Comments, author: u64, text: &str) {
    let id = comments.keys().last().map_or(1, |last| last + 1);
    comments.insert(id, (author, text.to_owned()));
}

fn answer(is_github: bool, request: &Request, comments: &mut Comments) -> (u16, Value) {
    if request.header("authorization") != Some(&format!("Bearer {TOKEN}")) {
        return (401, json!({"message": "Bad credentials"}));
    }
    let (list, item, update) = if is_github {
        let list = "repos/team/fleet/issues/7/comments";
        (list, "repos/team/fleet/issues/comments/", "PATCH")
    } else {
        let list = "projects/3/merge_requests/7/notes";
        (list, "projects/3/merge_requests/7/notes/", "PUT")
    };
    let (path, query) = request.path.split_once('?').unwrap_or((&request.path, ""));
    let path = path.trim_start_matches('/');
    let body = request.json();
    let is_json = request.header("content-type") == Some("application/json");
    let text = body["body"].as_str().filter(|_| is_json);
    let id = path.strip_prefix(item).and_then(|id| id.parse().ok());
    let id = id.filter(|id| comments.contains_key(id));
    match (request.method.as_str(), id, text) {
        ("GET", ..) if path == "user" && is_github => (403, json!({"message": "Not accessible"})),
        ("GET", ..) if path == "user" => (200, json!({"id": BOT})),
        ("GET", ..) if path == list => (200, page(is_github, comments, query)),
        ("POST", _, Some(text)) if path == list => {
            add(comments, BOT, text);
            (201, json!({}))
        }
        // With write access, a token can edit the comments of others too.
        (method, Some(id), Some(text)) if method == update => {
            text.clone_into(&mut comments.get_mut(&id).unwrap().1);
            (200, json!({}))
        }
        ("DELETE", Some(id), _) => {
            comments.remove(&id);
            (200, json!({}))
        }
        _ => (404, json!({"message": "Not Found"})),
    }
}

fn page(is_github: bool, comments: &Comments, query: &str) -> Value {
    let number = |name: &str| -> Option<usize> {
        let value = query.split('&').find_map(|pair| pair.strip_prefix(name))?;
        value.parse().ok()
    };
    let describe = |(id, (author, text)): (&u64, &(u64, String))| {
        let user = json!({"id": author, "type": if *author == BOT { "Bot" } else { "User" }});
        let field = if is_github { "user" } else { "author" };
        json!({"id": id, "body": text, field: user})
    };
    let mut all: Vec<Value> = comments.iter().map(describe).collect();
    if !is_github {
        all.reverse();
    }
    let size = number("per_page=").unwrap_or(20).min(100);
    let skipped = (number("page=").unwrap_or(1) - 1) * size;
    all.into_iter().skip(skipped).take(size).collect()
}
