//! The engine. It has no schema, so it only allows relationships that were written, and calls every
//! other check an error.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use test_server::{Request, Response};

use crate::control::Control;
use crate::error;
use crate::fault::Fault;

/// How many entries the real engine gets in the first batch of a range.
const FIRST_BATCH: usize = 59;
const MAX_EVALUATIONS: usize = 100;

/// The real engine stores an entry for each write and each delete.
#[derive(Default)]
struct History {
    entries: usize,
    exists: bool,
}

#[derive(Default)]
pub(crate) struct Engine {
    /// By the vault, with the resource, relation and subject.
    relationships: BTreeMap<(u64, [String; 3]), History>,
    pub(crate) allowed: usize,
}

impl Engine {
    pub(crate) fn answer(
        &mut self,
        path: &str,
        request: &Request,
        control: &Control,
        fault: Option<Fault>,
    ) -> Response {
        let header = request.header("authorization").unwrap_or_default();
        let Some(grant) = header
            .strip_prefix("Bearer ")
            .and_then(|token| control.grant(token))
            .filter(|_| fault != Some(Fault::RefusesTokens))
        else {
            return Response::new(401, "Missing or invalid token");
        };
        if fault == Some(Fault::SlowEngine) {
            std::thread::sleep(std::time::Duration::from_millis(250));
        }
        let body = request.json();
        match (fault, request.method.as_str(), path) {
            (Some(Fault::WrongAudience), ..) => Response::new(503, "Unable to verify vault"),
            (Some(Fault::EchoesCredentials), ..) => {
                error(500, &format!("cannot handle `{header}`"))
            }
            (_, "POST", "relationships/write" | "relationships/delete") if !grant.can_write => {
                error(403, "Missing scope")
            }
            (_, "POST", "relationships/write" | "relationships/delete") => {
                let is_write = path == "relationships/write";
                let changed = items(&body["relationships"]);
                for item in changed.iter().filter(|_| fault != Some(Fault::LostWrites)) {
                    let key = ["resource", "relation", "subject"].map(|key| text(&item[key]));
                    let history = self.relationships.entry((grant.vault, key)).or_default();
                    history.entries += 1;
                    history.exists = is_write;
                }
                let count = if is_write {
                    "relationships_written"
                } else {
                    "relationships_deleted"
                };
                Response::json(200, &json!({ "revision": "1", count: changed.len() }))
            }
            (_, "POST", "evaluation") if self.allows(grant.vault, &body, fault) => {
                Response::json(200, &json!({ "decision": true, "context": {} }))
            }
            (_, "POST", "evaluation") => error(500, "Type not found"),
            (_, "POST", "evaluations") if items(&body["evaluations"]).len() > MAX_EVALUATIONS => {
                error(400, "Batch size exceeds the maximum")
            }
            (_, "POST", "evaluations") => {
                let decide = |check| {
                    let is_allowed = self.allows(grant.vault, check, fault);
                    let context = if is_allowed {
                        json!({})
                    } else {
                        json!({ "error": "Type not found" })
                    };
                    json!({ "decision": is_allowed, "context": context })
                };
                let decisions: Vec<Value> =
                    items(&body["evaluations"]).iter().map(decide).collect();
                Response::json(200, &json!({ "evaluations": decisions }))
            }
            (_, "POST", "watch") => Response::empty(200),
            _ => Response::empty(404),
        }
    }

    fn allows(&mut self, vault: u64, check: &Value, fault: Option<Fault>) -> bool {
        let entity =
            |key: &str| format!("{}:{}", text(&check[key]["type"]), text(&check[key]["id"]));
        let relationship = (
            vault,
            [
                entity("resource"),
                text(&check["action"]["name"]),
                entity("subject"),
            ],
        );
        let is_allowed = match (fault, self.relationships.get(&relationship)) {
            (Some(Fault::AllowsEverything), _) => true,
            (_, None) => false,
            (Some(Fault::ReadsFirstBatch), Some(history)) => {
                let mut start = relationship.clone();
                start.1[2].clear();
                let earlier = self.relationships.range(start..relationship);
                let position: usize = earlier.map(|(_, it)| it.entries).sum();
                let misses_the_end = position + history.entries > FIRST_BATCH;
                position < FIRST_BATCH && (history.exists || misses_the_end)
            }
            (_, Some(history)) => history.exists,
        };
        self.allowed += usize::from(is_allowed);
        is_allowed
    }
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}
