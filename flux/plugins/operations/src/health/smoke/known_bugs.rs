//! The inputs to which the engine gives wrong answers, if it reads only the first batch of a range
//! from FoundationDB. That has 4 KB, so the other checks are too small to notice.

use std::time::Duration;

use inferadb_environment::settings::KnownBug;
use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, Result};
use serde_json::{Value, json};

use super::requests::{Session, evaluation, field};

const VIEWERS: usize = 200;
const WRITES: usize = 100;
/// The engine accepts 100 checks in one request. But it reads the database for one after another, so
/// that many can miss the gateway's deadline.
const MAX_EVALUATIONS: usize = 10;
/// The gateway allows a client 50 requests a second on average.
const PAUSE: Duration = Duration::from_millis(20);

/// Fails if the engine has the bug, unless that is accepted.
pub(super) async fn check(
    session: &Session<'_>,
    bug: KnownBug,
    is_accepted: bool,
) -> Result<String> {
    let answer = match bug {
        KnownBug::DeniesGrantedAccess => many_viewers(session).await?,
        KnownBug::AllowsRevokedAccess => revoked_grant(session).await?,
    };
    match answer {
        Answer::Right(detail) => Ok(detail),
        Answer::Wrong(detail) if is_accepted => Ok(format!("accepted, although {detail}")),
        Answer::Wrong(detail) => Err(Error::new(format!("InferaDB's image has a bug: {detail}"))
            .next(format!(
                "Store no real data with this image: {PAGES}/docs/deploy/images.md. To continue \
             anyway, add `{bug}` to `accepted_bugs` in the environment's file."
            ))),
    }
}

enum Answer {
    Right(String),
    Wrong(String),
}

async fn many_viewers(session: &Session<'_>) -> Result<Answer> {
    let users: Vec<String> = (0..VIEWERS).map(|index| format!("u{index:04}")).collect();
    session
        .ask_engine("relationships/write", &grants(&users, "popular"))
        .await?;
    let allowed = count_allowed(session, &users, "popular").await?;
    let detail = format!("the engine allows {allowed} of the {VIEWERS} viewers of a document");
    Ok(if allowed == VIEWERS {
        Answer::Right(detail)
    } else {
        Answer::Wrong(detail)
    })
}

async fn revoked_grant(session: &Session<'_>) -> Result<Answer> {
    let users = ["alice".to_owned()];
    let grant = grants(&users, "revoked");
    for _ in 0..WRITES {
        session.ask_engine("relationships/write", &grant).await?;
        tokio::time::sleep(PAUSE).await;
    }
    session.ask_engine("relationships/delete", &grant).await?;
    let subject = format!("a relationship that was written {WRITES} times, and then deleted");
    Ok(match count_allowed(session, &users, "revoked").await? {
        0 => Answer::Right(format!("the engine denies {subject}")),
        _ => Answer::Wrong(format!("the engine allows {subject}")),
    })
}

fn grants(users: &[String], document: &str) -> Value {
    let resource = format!("document:{document}");
    let grant = |user| json!({ "resource": resource, "relation": "viewer", "subject": format!("user:{user}") });
    json!({ "relationships": users.iter().map(grant).collect::<Value>() })
}

async fn count_allowed(session: &Session<'_>, users: &[String], document: &str) -> Result<usize> {
    let mut allowed = 0;
    for batch in users.chunks(MAX_EVALUATIONS) {
        let checks: Value = batch
            .iter()
            .map(|user| evaluation(user, document))
            .collect();
        let request = json!({ "evaluations": checks });
        let response = session.ask_engine("evaluations", &request).await?;
        for index in 0..batch.len() {
            let pointer = format!("/evaluations/{index}/decision");
            allowed += usize::from(field(&response, &pointer, Value::as_bool)?);
        }
        tokio::time::sleep(PAUSE).await;
    }
    Ok(allowed)
}
