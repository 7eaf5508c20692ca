//! The engine. It has no schema, so it only allows relationships that were written, and calls every
//! other check an error.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use test_server::{Request, Response};

use crate::control::Control;
use crate::error;
use crate::fault::Fault;

#[derive(Default)]
pub(crate) struct Engine {
    /// The vault, with the resource, relation and subject.
    relationships: BTreeSet<(u64, [String; 3])>,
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
            (_, "POST", "relationships/write") if !grant.can_write => error(403, "Missing scope"),
            (_, "POST", "relationships/write") => {
                let written = items(&body["relationships"]);
                for item in written.iter().filter(|_| fault != Some(Fault::LostWrites)) {
                    self.relationships.insert((
                        grant.vault,
                        ["resource", "relation", "subject"].map(|key| text(&item[key])),
                    ));
                }
                Response::json(
                    200,
                    &json!({ "revision": "1", "relationships_written": written.len() }),
                )
            }
            (_, "POST", "evaluation") if self.allows(grant.vault, &body, fault) => {
                Response::json(200, &json!({ "decision": true, "context": {} }))
            }
            (_, "POST", "evaluation") => error(500, "Type not found"),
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
        let is_allowed =
            fault == Some(Fault::AllowsEverything) || self.relationships.contains(&relationship);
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
