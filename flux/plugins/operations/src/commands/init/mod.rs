//! `flux inferadb init`. `args` and `questions` fill in the environment's file.

mod args;
mod keys;
mod questions;
mod report;

use std::path::Path;

use clap::ValueEnum as _;
use inferadb_environment::{Draft, Environment, Home, NewRegion, Profile, Release};
use inferadb_fleet::repository::tree::Tree;
use inferadb_terminal::PAGES;
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::{print_note, print_warning};
use serde_json::json;

use crate::clients::git::{BRANCH, Checkout};
use crate::clients::process::blocking;
use crate::deployment::Deployment;
use crate::deployment::preview;
use crate::output::prompt;
pub(crate) use args::InitArgs;
use report::Outcome;

pub(crate) async fn run(args: &InitArgs) -> Result<Status> {
    let root = args.repository.root()?;
    let lock = crate::deployment::lock_files(&root).await?;
    let previous = open(&root, args).await?;
    let mut draft = previous.clone();
    args.choose_components(&mut draft)?;
    if let Some(home) = args.home {
        draft.set("home", json!(home))?;
    }
    let added = add_region(&mut draft, &args.region)?;
    args.apply_to(&mut draft)?;
    let asked = questions::complete(&root, args, &mut draft).await?;
    args.choose_ci(&mut draft).await?;

    start_over(&root, &mut draft, args.force).await?;
    confirm_exposure(&previous, &mut draft, &asked, args.yes).await?;
    let fits_budget = args.proposes_budget(&draft);
    let (draft, environment, obsolete) = blocking(move || {
        if fits_budget {
            draft.fit_budget()?;
        }
        let environment = draft.environment()?;
        environment.check_changes()?;
        let obsolete = environment.obsolete_files()?;
        Ok((draft, environment, obsolete))
    })
    .await?;
    confirm_deletions(&environment, &obsolete, args.yes).await?;

    let ci = draft.get("ci").clone();
    let folder = root.clone();
    let mut changed = blocking(move || Ok(draft.save(&folder)?)).await?;
    drop(lock);
    let removals = preview::removals(&environment);
    for warning in environment.pending_warnings().into_iter().chain(removals) {
        print_warning(&warning);
    }
    if previous.is_new() {
        for risk in environment.settings().unaccepted_risks() {
            print_warning(&format!("{risk} Until then, `bootstrap` refuses."));
        }
    }
    if added.is_some() && fails_over_by_hand(&environment) {
        print_warning(
            "this home's DNS has no health checks, so your apps get requests only in the active \
             region, until you run `flux inferadb failover`. For automatic DNS failover, create the \
             environment with `--home aws`",
        );
    }
    if *previous.get("ci") != ci {
        explain_ci(&environment);
    }
    check_gitlab_include(&root, &changed).await;
    if environment.profile().is_on_cloud() && !args.no_lock {
        let deployment = Deployment::open(root, environment.name()).await?;
        changed.extend(deployment.lock_providers().await?);
    }
    changed.retain(|path| !obsolete.contains(path));
    let added = added.map(|name| environment.region(&name)).transpose()?;
    args.output
        .print(&Outcome::new(&environment, added, changed, obsolete))?;
    Ok(Status::Success)
}

/// Reads the environment's file, or starts one.
async fn open(root: &Path, args: &InitArgs) -> Result<Draft> {
    let root = root.to_owned();
    let name = args.environment.clone();
    let profile = args.profile;
    blocking(move || {
        if let Some(draft) = Draft::open(&root, &name)? {
            if profile.is_some_and(|profile| *draft.get("profile") != json!(profile)) {
                return Err(
                    Error::new(format!("{name} exists, and has another profile"))
                        .next("Remove `--profile`, or choose another name."),
                );
            }
            return Ok(draft);
        }
        let Some(profile) = profile.or(Profile::from_str(&name, false).ok()) else {
            let existing = match Environment::names(&root)?.as_slice() {
                [] => String::new(),
                names => format!("Use one of: {}. ", names.join(", ")),
            };
            return Err(Error::new(format!("unknown environment `{name}`")).next(format!(
                "{existing}To create the environment, pass `--profile` with dev, trial, staging \
                 or production."
            )));
        };
        Ok(Draft::new(
            &root,
            &name,
            profile,
            &Release::for_new_environment(&root)?,
        )?)
    })
    .await
}

/// Lets the regions that have no cluster follow the file at once. Flux reads a branch, so none runs
/// from files that were never committed. Returns whether any region may run.
pub(super) async fn start_over(root: &Path, draft: &mut Draft, is_forced: bool) -> Result<bool> {
    let (mut copy, folder) = (draft.clone(), root.to_owned());
    let (copy, environment) = blocking(move || {
        // A repository can be without a commit.
        if let Ok(committed) =
            Tree::from_parts_of_commit(&folder, "HEAD", &["environments", "flux/clusters"])
        {
            copy.start_from(committed);
        }
        let environment = copy.environment()?;
        Ok((copy, environment))
    })
    .await?;
    *draft = copy;
    let checkout = Checkout {
        root,
        branch: BRANCH,
    };
    let mut may_run = false;
    for (region, file) in environment.deployed_regions() {
        if checkout.has_never_committed(&file).await {
            draft.start_over(region);
        } else {
            may_run = true;
        }
    }
    for (region, _) in environment.refusals().filter(|_| is_forced) {
        draft.force(region);
    }
    Ok(may_run)
}

fn add_region(draft: &mut Draft, region: &NewRegion) -> Result<Option<String>> {
    if !draft.is_new() && *region == NewRegion::default() {
        return Ok(None);
    }
    let added = draft.add_region(region)?;
    // A further region doubles the bill, so it never comes from a default.
    if added.is_some() && !draft.is_new() && region.region.is_none() {
        return Err(
            Error::new("`--cloud` does not move an existing environment")
                .next("To add a region, also pass `--region`."),
        );
    }
    Ok(added)
}

/// A refusal repeats the question, if the value is an answer.
async fn confirm_exposure(
    previous: &Draft,
    draft: &mut Draft,
    asked: &[&str],
    is_approved: bool,
) -> Result<()> {
    let mut confirmed = Vec::new();
    loop {
        let copy = draft.clone();
        let environment = blocking(move || Ok(copy.environment()?)).await?;
        let mut open = environment.settings().open_to_the_internet();
        let Some(key) = open.find(|key| !confirmed.contains(key)) else {
            return Ok(());
        };
        print_warning(&preview::exposure(&environment, key));
        let question = format!("Open {} to the internet?", environment.name());
        match prompt::confirm(
            &question,
            is_approved || previous.get(key) == draft.get(key),
        )
        .await
        {
            Ok(()) => confirmed.push(key),
            Err(_) if asked.contains(&key) => questions::ask_for(draft, key, None).await?,
            Err(error) => return Err(error),
        }
    }
}

/// Without its Terraform root, nothing can destroy a region, and it is still billed.
async fn confirm_deletions(
    environment: &Environment,
    obsolete: &[String],
    is_approved: bool,
) -> Result<()> {
    let name = environment.name();
    let roots = format!("terraform/environments/{name}/");
    for region in obsolete
        .iter()
        .filter_map(|path| path.strip_circumfix(&roots, "/main.tf"))
    {
        print_warning(&format!(
            "`{region}` is no longer in `regions`, but that destroys nothing. If the region still \
             exists, add the region again and run `flux inferadb destroy {name} {region}` first"
        ));
        prompt::confirm(&format!("Delete the files of {region}?"), is_approved).await?;
    }
    Ok(())
}

fn fails_over_by_hand(environment: &Environment) -> bool {
    environment.permanent_regions().count() > 1
        && environment.home().is_some_and(Home::rewrites_dns)
        && !(environment.settings().has_database()
            && environment.settings().apps.values().all(|app| app.database))
}

fn explain_ci(environment: &Environment) {
    let settings = environment.settings();
    let Some(ci) = &settings.ci else { return };
    if ci.deploy {
        print_warning(&format!(
            "every branch can assume CI's roles until you protect the repository: \
             {PAGES}/docs/deploy/ci.md"
        ));
    } else {
        print_note(&format!(
            "CI only validates and compares. To let CI plan and apply, see \
             {PAGES}/docs/deploy/ci.md."
        ));
    }
    let is_published = settings
        .release
        .pinned()
        .is_some_and(|release| release.downloads.is_some());
    if !is_published && ci.runner.is_none() {
        print_warning(
            "CI cannot download an unpublished release. Set `ci.runner` to a runner that has the \
             release, or pass `--ci none`",
        );
    }
}

/// An existing `.gitlab-ci.yml` stays as it is, so the new jobs might never run.
async fn check_gitlab_include(root: &Path, changed: &[String]) {
    let folder = ".gitlab/ci/";
    if let Some(jobs) = changed.iter().find(|path| path.starts_with(folder))
        && let Ok(pipeline) = tokio::fs::read_to_string(root.join(".gitlab-ci.yml")).await
        && !pipeline.contains(&format!("{folder}*"))
        && !pipeline.contains(jobs)
    {
        print_note(&format!(
            "add `{jobs}` to `include` in your .gitlab-ci.yml."
        ));
    }
}
