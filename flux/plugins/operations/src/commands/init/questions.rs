//! Finds the values that neither the file nor an option has.

use std::io::IsTerminal as _;
use std::path::Path;

use inferadb_environment::settings::schema;
use inferadb_environment::{Component, Draft, SERVICES};
use inferadb_terminal::error::{Error, ErrorKind, Result};
use inferadb_terminal::output::{print_message, print_note};
use serde_json::json;

use super::args::{InitArgs, split_list};
use super::keys;
use crate::clients::git::origin_url;
use crate::clients::process::blocking;
use crate::clients::provider::{Project, Provider};
use crate::clients::remote;
use crate::deployment::account;
use crate::output::joined;
use crate::output::prompt;

/// Sets the missing values, and returns the keys that it has asked for. Without a terminal, only
/// what follows from the credentials and the checkout is filled in.
pub(super) async fn complete(
    root: &Path,
    args: &InitArgs,
    draft: &mut Draft,
) -> Result<Vec<&'static str>> {
    let mut asked = Vec::new();
    // In a file that only the user has changed, a missing key may be misspelled. The error for
    // that has its line.
    if draft.is_saved() {
        return Ok(asked);
    }
    let has_terminal = std::io::stdin().is_terminal();
    let mut unset: Vec<(&str, String)> = Vec::new();
    while let Some(key) = draft
        .missing_keys()
        .into_iter()
        .find(|key| args.has_option(key) && unset.iter().all(|(it, _)| it != key))
    {
        // Staging and production with InferaDB need the key of a second person too.
        let is_full = draft.get("profile") != "trial";
        if key == "secret_recipients"
            && has_terminal
            && !(is_full && draft.components()?.contains(&Component::InferaDb))
        {
            draft.set(key, json!([keys::own_recipient().await?]))?;
            continue;
        }
        if key == "image_signer" {
            print_note(
                "clusters will refuse unsigned images. To allow unsigned images, pass \
                 `--require-signatures=false`.",
            );
        }
        let default = find_default(root, draft, key, has_terminal).await;
        if has_terminal {
            ask_for(draft, key, default).await?;
            asked.push(key);
        } else if default.is_none_or(|default| set(draft, key, &default).is_err()) {
            unset.push((
                key,
                format!("{}. Pass `{}`.", description(key), option(key)),
            ));
        }
    }
    let errors = unset.into_iter();
    let errors = errors.map(|(key, next)| Error::new(format!("`{key}` is not set")).next(next));
    joined("values", errors.collect()).map_or(Ok(()), Err)?;
    if has_terminal && draft.is_new() && args.image_tag.is_empty() {
        ask_for_tags(draft).await?;
    }
    if has_terminal && draft.is_new() && !draft.get("digitalocean_team").is_null() {
        keys::ensure_encryption_key().await?;
    }
    Ok(asked)
}

fn option(key: &str) -> String {
    format!("--{}", key.replace('_', "-"))
}

fn description(key: &str) -> &str {
    let text = schema()["properties"][key]["description"].as_str();
    text.unwrap_or(key).trim_end_matches('.')
}

pub(super) async fn ask_for(draft: &mut Draft, key: &str, default: Option<String>) -> Result<()> {
    let description = description(key);
    let example = schema()["properties"][key]["examples"][0].to_string();
    let question = match &default {
        Some(default) => format!("{description} [{default}]:"),
        None => format!(
            "{description}, such as {}:",
            example.trim_matches(['"', '[', ']'])
        ),
    };
    ask(
        draft,
        key,
        &question,
        &default.unwrap_or_default(),
        &option(key),
    )
    .await
}

async fn find_default(root: &Path, draft: &Draft, key: &str, has_terminal: bool) -> Option<String> {
    match key {
        "account" => from_cloud(account::id_in(draft.get("state_regions")[0].as_str()?).await),
        "digitalocean_team" => from_cloud(account::team_of_token().await),
        "gcp_project_number" => {
            let id = draft.get("gcp_project").as_str()?;
            let region = draft.get("state_regions")[0].as_str()?;
            let project = Project::new(&Provider::locate().ok()?, id, region);
            from_cloud(project.number().await)
        }
        "git_url" => origin_url(root).await,
        "allowed_client_cidrs" | "admin_cidrs" if has_terminal => {
            let address = blocking(|| Ok(remote::public_address())).await.ok()??;
            Some(format!("{address}/32"))
        }
        _ => None,
    }
}

/// `init` works without credentials. But a missing cloud needs a long build, so it says that early.
fn from_cloud(answer: Result<String>) -> Option<String> {
    if let Err(error) = &answer
        && error.kind() == ErrorKind::UnsupportedCloud
    {
        print_note(&error.to_string());
    }
    answer.ok()
}

async fn ask_for_tags(draft: &mut Draft) -> Result<()> {
    for service in SERVICES {
        let key = format!("image_tags.{service}");
        if let Some(default) = draft.get(&key).as_str().map(str::to_owned) {
            let repository = draft.get("image_repository").as_str().unwrap_or_default();
            let question = format!("Tag of {repository}/{service} [{default}]:");
            ask(draft, &key, &question, &default, "--image-tag").await?;
        }
    }
    Ok(())
}

async fn ask(
    draft: &mut Draft,
    key: &str,
    question: &str,
    default: &str,
    option: &str,
) -> Result<()> {
    // Ctrl-C and the end of the input still cancel.
    loop {
        let answer = prompt::ask(question, option).await?;
        match set(
            draft,
            key,
            if answer.is_empty() { default } else { &answer },
        ) {
            Ok(()) => return Ok(()),
            Err(problem) => print_message(&problem.to_string()),
        }
    }
}

fn set(draft: &mut Draft, key: &str, text: &str) -> Result<()> {
    let value = if schema()["properties"][key]["type"] == "array" {
        split_list(text)
    } else {
        json!(text.trim_matches('"'))
    };
    Ok(draft.set(key, value)?)
}
