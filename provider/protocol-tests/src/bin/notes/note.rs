//! The resource `notes_note`. The start of a note's text makes it misbehave: `panic`, `hang` and
//! `fail` do so after the note is written, `keep` prevents its deletion, and `refuse` fails the
//! plan of an update. `replace` anywhere in the text requires a replacement.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tf_provider::{
    ApplyContext, DefaultTimeouts, Diagnostic, Diagnostics, PlanContext, ReadContext, ReadResult,
    Resource, Value, path,
};

use crate::Directory;
use crate::model::{Line, Note};

#[derive(Serialize, Deserialize)]
pub(crate) struct Private {
    secret: String,
}

#[derive(Serialize, Deserialize, Default)]
pub(crate) struct PlannedPrivate {
    planned_by: String,
}

pub(crate) struct NoteResource;

impl NoteResource {
    async fn write(
        cx: &ApplyContext<Self>,
        mut note: Note,
        revision: i64,
        private: Private,
    ) -> Result<(Note, Private), Diagnostics> {
        let text = note.text.as_str().unwrap_or_default().to_owned();
        let file = cx.provider_data.file(&note.name);
        note.id = file.display().to_string().into();
        note.revision = revision.into();
        note.lines = Value::Known(
            text.lines()
                .enumerate()
                .map(|(number, line)| {
                    let length = i64::try_from(line.len()).unwrap_or_default();
                    (
                        number.to_string(),
                        Value::Known(Line {
                            text: line.into(),
                            length: length.into(),
                        }),
                    )
                })
                .collect(),
        );
        for (number, reader) in (0i64..).zip(
            note.reader
                .known_mut()
                .into_iter()
                .flat_map(BTreeMap::values_mut),
        ) {
            reader.number = number.into();
        }
        for (number, footnote) in (0i64..).zip(note.footnote.known_mut().into_iter().flatten()) {
            footnote.number = number.into();
        }
        tokio::fs::write(&file, &text).await.map_err(|error| {
            Diagnostic::error("Cannot write the note")
                .detail(format!("`{}`: {error}.", file.display()))
        })?;
        cx.checkpoint(&note, &private);
        assert!(!text.starts_with("panic"), "requested by the test");
        if text.starts_with("hang") {
            std::future::pending::<()>().await;
        }
        if text.starts_with("fail") {
            return Err(Diagnostic::error("Failed")
                .detail("Requested by the test.")
                .at(path!("text"))
                .into());
        }
        Ok((note, private))
    }
}

impl Resource for NoteResource {
    const NAME: &'static str = "note";
    const SCHEMA_VERSION: i64 = 1;
    const PRIVATE_VERSION: u32 = 2;
    const TIMEOUTS: DefaultTimeouts = DefaultTimeouts::all(Duration::from_mins(1));
    type ProviderData = Directory;
    type Model = Note;
    type Private = Private;
    type PlannedPrivate = PlannedPrivate;

    /// The first version was only the secret.
    fn upgrade_private(&self, _: u32, private: serde_json::Value) -> serde_json::Value {
        serde_json::json!({ "secret": private })
    }

    fn validate(&self, config: &Note, diagnostics: &mut Diagnostics) {
        if let (Some(name), Some(text)) = (config.name.as_str(), config.text.as_str())
            && name == text
        {
            diagnostics.push(Diagnostic::error("`text` is equal to `name`").at(path!("text")));
        }
    }

    async fn plan_create(
        &self,
        cx: &PlanContext<Directory>,
        config: &Note,
        plan: &mut Note,
    ) -> Result<PlannedPrivate, Diagnostics> {
        if config.name.is_known() {
            plan.id = cx
                .provider_data
                .file(&config.name)
                .display()
                .to_string()
                .into();
        }
        Ok(PlannedPrivate {
            planned_by: "create".to_owned(),
        })
    }

    async fn plan_update(
        &self,
        cx: &PlanContext<Directory>,
        _private: Option<&Private>,
        prior: &Note,
        _config: &Note,
        plan: &mut Note,
    ) -> Result<PlannedPrivate, Diagnostics> {
        if plan
            .text
            .as_str()
            .is_some_and(|text| text.contains("replace"))
        {
            cx.require_replace(path!("text"));
        }
        if plan
            .text
            .as_str()
            .is_some_and(|text| text.starts_with("refuse"))
        {
            return Err(Diagnostic::error("Refused").at(path!("text")).into());
        }
        if plan.tags != prior.tags {
            cx.warn(Diagnostic::warning("Tags change").at(path!("tags")));
        }
        Ok(PlannedPrivate {
            planned_by: "update".to_owned(),
        })
    }

    async fn plan_destroy(
        &self,
        cx: &PlanContext<Directory>,
        _private: Option<&Private>,
        prior: &Note,
    ) -> Result<PlannedPrivate, Diagnostics> {
        cx.warn(Diagnostic::warning(format!(
            "`{}` cannot be restored",
            prior.name.as_str().unwrap_or_default()
        )));
        Ok(PlannedPrivate {
            planned_by: "destroy".to_owned(),
        })
    }

    async fn create(
        &self,
        cx: &ApplyContext<Self>,
        planned_private: PlannedPrivate,
        plan: Note,
    ) -> Result<(Note, Private), Diagnostics> {
        let private = Private {
            secret: format!("planned by {}", planned_private.planned_by),
        };
        Self::write(cx, plan, 1, private).await
    }

    async fn read(
        &self,
        cx: &ReadContext<Directory>,
        private: Option<Private>,
        mut state: Note,
    ) -> ReadResult<Self> {
        match tokio::fs::read_to_string(cx.provider_data.file(&state.name)).await {
            Ok(text) => {
                state.text = text.into();
                Ok(Some((state, private)))
            }
            Err(_) => Ok(None),
        }
    }

    async fn update(
        &self,
        cx: &ApplyContext<Self>,
        private: Option<Private>,
        _planned_private: PlannedPrivate,
        prior: Note,
        plan: Note,
    ) -> Result<(Note, Private), Diagnostics> {
        let revision = prior.revision.known_or(0) + 1;
        let private = private.ok_or_else(|| Diagnostic::error("Private state is missing"))?;
        Self::write(cx, plan, revision, private).await
    }

    async fn delete(
        &self,
        cx: &ApplyContext<Self>,
        _private: Option<Private>,
        planned_private: PlannedPrivate,
        prior: Note,
    ) -> Result<(), Diagnostics> {
        if prior
            .text
            .as_str()
            .is_some_and(|text| text.starts_with("keep"))
        {
            return Err(Diagnostic::error("Cannot delete the note")
                .detail(format!("Planned by {}.", planned_private.planned_by))
                .into());
        }
        let file = cx.provider_data.file(&prior.name);
        tokio::fs::remove_file(&file).await.map_err(|error| {
            Diagnostic::error("Cannot delete the note")
                .detail(format!("`{}`: {error}.", file.display()))
                .into()
        })
    }

    async fn import(
        &self,
        cx: &ReadContext<Directory>,
        id: &str,
    ) -> Result<(Note, Option<Private>), Diagnostics> {
        let name = Value::from(id);
        let file = cx.provider_data.file(&name);
        let text = tokio::fs::read_to_string(&file).await.map_err(|_| {
            Diagnostic::error("Note not found")
                .detail(format!("`{}` does not exist.", file.display()))
        })?;
        let note = Note {
            name,
            text: text.into(),
            copies: Value::Null,
            tags: Value::Null,
            price: Value::Null,
            keywords: Value::Null,
            related: Value::Null,
            password: Value::Null,
            id: file.display().to_string().into(),
            revision: 1.into(),
            lines: Value::Known(BTreeMap::new()),
            reader: Value::Known(BTreeMap::new()),
            footnote: Value::Null,
            highlight: Value::Null,
            layout: Value::Null,
            subject: Value::Null,
            timeouts: Value::Null,
        };
        Ok((
            note,
            Some(Private {
                secret: "imported".to_owned(),
            }),
        ))
    }
}
