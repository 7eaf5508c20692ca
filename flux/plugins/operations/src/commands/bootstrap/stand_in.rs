//! Offers the stand-in for InferaDB's services to a dev that has no images.

use std::io::IsTerminal as _;

use inferadb_environment::{Draft, SERVICES, Settings};
use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_note;

use crate::clients::process::blocking;
use crate::clients::remote::ImageRepository;
use crate::output::prompt;
use crate::phases::Run;
use crate::phases::images::STAND_IN_CAUTION;

/// Where .github/workflows/stand-in.yaml publishes it.
const PUBLISHED: &str = "ghcr.io/inferadb/deploy/stand-in";

/// Returns whether the user has accepted, which changes the environment's files.
pub(super) async fn offer(run: &Run<'_>) -> Result<bool> {
    let deployment = run.deployment;
    let settings = deployment.settings().clone();
    let Some((repository, tag)) = blocking(move || Ok(find(&settings))).await? else {
        print_note(&format!(
            "no stand-in for the services was found. To build the stand-in, see \
             {PAGES}/docs/deploy/images.md."
        ));
        return Ok(false);
    };
    let name = deployment.name().to_owned();
    print_note(&format!(
        "a stand-in can serve requests until you have the images. {STAND_IN_CAUTION} To use the \
         stand-in, run `flux inferadb init {name} --image-repository {repository} --image-tag \
         {tag}`."
    ));
    // `--yes` approves the plan. It does not approve replacing the user's images.
    if run.options.yes || run.options.dry_run || !std::io::stdin().is_terminal() {
        return Ok(false);
    }
    if !prompt::ask_yes_or_no("Do that now?").await? {
        return Ok(false);
    }
    let root = deployment.fleet.root.clone();
    let _lock = crate::deployment::lock_files(&root).await?;
    blocking(move || {
        let mut draft = Draft::open(&root, &name)?.ok_or_else(|| {
            Error::new(format!("the file of {name} is gone")).next("Restore it, and try again.")
        })?;
        draft.set("image_repository", repository)?;
        for service in SERVICES {
            draft.set(&format!("image_tags.{service}"), tag.as_str())?;
        }
        draft.save(&root)?;
        Ok(true)
    })
    .await
}

/// Returns the repository and the tag of a stand-in that nodes can pull. The user's own comes first.
fn find(settings: &Settings) -> Option<(String, String)> {
    let tag = match settings.release.pinned() {
        Some(release) if release.artifact().is_some() => format!("v{}", release.version),
        _ => "main".to_owned(),
    };
    let is_complete = |repository: &String| {
        SERVICES.iter().all(|service| {
            let name = format!("{repository}/{service}");
            ImageRepository::find(&name, &tag, settings.mirrored(&name).as_deref(), None)
                .is_ok_and(|found| found.is_some())
        })
    };
    let own = settings
        .image_repository
        .iter()
        .map(|it| format!("{it}/stand-in"));
    let repository = own.chain([PUBLISHED.to_owned()]).find(is_complete)?;
    Some((repository, tag))
}
