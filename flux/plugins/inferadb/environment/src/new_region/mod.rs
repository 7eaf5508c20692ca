//! `new-region`: adds a region to an environment, and prints the steps that remain.
//!
//! Each module below creates one part of the region: `region` the Terraform module, `environment`
//! its values, `cluster` the cluster's folder. `changes` writes them all at once.

mod args;
mod changes;
mod cidr_blocks;
mod cloud_regions;
mod cluster;
mod cluster_settings;
mod environment;
mod environments;
mod error;
mod hcl;
mod next_steps;
mod region;

use std::path::Path;

use inferadb_fleet::error::Result;
use inferadb_fleet::find_repository;
use inferadb_fleet::repository::tree::Tree;
use inferadb_terminal::output::{print, print_error, print_note};
use inferadb_terminal::{Status, process};

pub use args::NewRegionArgs;
use changes::Changes;
use environment::Environment;
pub use environments::{ENVIRONMENTS, environment_names};
use error::RegionError;
use region::Region;

/// Runs the command, and prints its error if it fails.
pub fn run(args: &NewRegionArgs) -> Status {
    process::handle_signals();
    add_region(args).unwrap_or_else(|error| {
        print_error(&error.to_string());
        Status::Failure
    })
}

fn add_region(args: &NewRegionArgs) -> Result<Status> {
    let root = find_repository(&args.repository)?;
    let tree = Tree::from_folder(&root)?;
    let name = args.name.as_str();
    region::check_name(name)?;
    let environment = Environment::find(&root, &args.environment)?;
    environment.check_supports_regions()?;
    let clusters = cluster_settings::read_all(&tree, &args.repository.cluster_folders)?;
    let template = cluster_settings::find_template(&clusters, &environment.name)?;
    let cluster_folder = template.folder_in(name)?;
    check_is_new(&root, name, &environment, &cluster_folder)?;
    let region = Region::new(args, &root, &tree, template)?;
    let cidr_blocks = cidr_blocks::choose(args, &cidr_blocks::find_used(&root)?)?;
    let settings = cluster::settings(&tree, template, &region, &cidr_blocks)?;

    let mut changes = Changes::new(&root);
    region.add_files(&mut changes);
    environment.add_cloud(&tree, args.provider, &mut changes)?;
    environment.add_region(&region, &cidr_blocks, &mut changes)?;
    cluster::add_folder(&tree, template, &cluster_folder, &settings, &mut changes)?;
    if args.dry_run {
        print(&changes.to_patch());
        print_note("dry run: nothing was written");
        return Ok(Status::Success);
    }
    let summary = changes.apply()?;
    print(&format!(
        "Added region {name} to {}: {} ({}), backups copied to {}, network {}, pods {}, services \
         {}\n{}\n{}",
        environment.name,
        region.provider_region,
        region.zones.join(", "),
        region.replica_region,
        cidr_blocks.network,
        cidr_blocks.pods,
        cidr_blocks.services,
        summary.join("\n"),
        next_steps::describe(&environment, &region)
    ));
    Ok(Status::Success)
}

/// Returns an error that lists everything that already exists.
fn check_is_new(
    root: &Path,
    name: &str,
    environment: &Environment,
    cluster_folder: &str,
) -> Result<()> {
    let mut existing: Vec<String> = environment.find_name(name).into_iter().collect();
    if root.join(cluster_folder).symlink_metadata().is_ok() {
        existing.push(format!("`{cluster_folder}`"));
    }
    if existing.is_empty() {
        Ok(())
    } else {
        Err(RegionError::Exists(existing.join(", ")).into())
    }
}
