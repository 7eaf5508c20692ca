//! `validate`: checks the objects of each cluster. The rules are in `checks`.

mod report;
mod summary;

use inferadb_terminal::Status;
use inferadb_terminal::output::{has_colors, print, print_message, print_warning};

use super::fleet_builder::FleetBuilder;
use super::fleet_checks::{FleetChecks, MissingSchemas, ReadSchemas};
use super::notes::print_skipped;
use super::releases;
use super::schemas::{Needs, provide};
use crate::builder::Cluster;
use crate::checks::{self, Report, Rule, RuleSelection};
use crate::cli::{RenderReleases, ValidateArgs, ValidateOutput};
use crate::clusters::{self, UnbuiltCluster};
use crate::error::{Error, Result};
use crate::repository::tree::Tree;
use crate::schemas::SchemaFolder;

pub(super) fn run(
    args: &ValidateArgs,
    extra_rules: &'static [Rule],
    after_apply: fn(&Tree) -> Option<Tree>,
) -> Result<Status> {
    let all_rules = checks::all_rules(extra_rules);
    if args.rules {
        let strict = |rule: &Rule| if rule.is_strict { " [strict]" } else { "" };
        print(
            &all_rules
                .iter()
                .map(|rule| format!("{:<16} {}{}\n", rule.id, rule.requirement, strict(rule)))
                .collect::<String>(),
        );
        return Ok(Status::Success);
    }
    let builder = FleetBuilder::new(&args.render)?;
    let tree = super::working_tree::read(&builder.repository, None)?
        .with_contents(&builder.external_values.secret_files);
    let rules = RuleSelection::new(all_rules, args.strict, &args.skip_rule, &tree)?;
    let schemas = ReadSchemas::default();
    let (mut report, mut missing, clusters) = check(args, &builder, &rules, &schemas, &tree)?;
    if let Some(tree) = after_apply(&tree) {
        if builder.downloads().is_some() {
            // This state can download more schemas into the same folders.
            schemas.take();
        }
        let (later, missing_later, _) = check(args, &builder, &rules, &schemas, &tree)?;
        report.add(later);
        missing = missing.or(missing_later);
    }
    let missing = missing.as_ref().map(summary::describe_missing);
    print(&match args.output {
        ValidateOutput::Text => report::text(&report, args.waived, has_colors()),
        ValidateOutput::Json => report::json(&report),
        ValidateOutput::Sarif => report::sarif(&report, &rules.all),
        ValidateOutput::Github => report::github(&report),
    });
    if args.not_checked && args.output == ValidateOutput::Text {
        print(&report::not_checked(&report));
    }
    print_skipped(&clusters);
    report::warnings(&report).for_each(|warning| print_warning(&warning));
    let turned_off = rules.turned_off(&args.skip_rule);
    print_message(&summary::format(&report, missing.as_deref(), &turned_off));
    if let Some(missing) = missing.filter(|_| rules.requires_schemas(args.require_schemas)) {
        return Err(Error::Usage(format!("validation is incomplete: {missing}")));
    }
    Ok(if report.findings.is_empty() {
        Status::Success
    } else {
        Status::Findings
    })
}

fn check(
    args: &ValidateArgs,
    builder: &FleetBuilder,
    rules: &RuleSelection,
    schemas: &ReadSchemas,
    tree: &Tree,
) -> Result<(Report, Option<MissingSchemas>, Vec<Cluster>)> {
    if builder.downloads().is_some() {
        let selected = builder.select_clusters(tree, &args.clusters.names())?;
        provide(
            builder,
            (tree, &selected),
            &args.releases,
            Needs::ChartsAndSchemas,
        )?;
    }
    let releases = releases::renderer(
        &args.releases,
        SchemaFolder::of_user(&builder.repository),
        builder,
        RenderReleases::Never,
        false,
    )?;
    let mut clusters = builder.build(tree, &args.clusters.names(), releases.as_ref())?;
    clusters
        .iter_mut()
        .for_each(Cluster::remove_meaningless_namespaces);
    let is_built =
        |one: &UnbuiltCluster| clusters.iter().any(|cluster| cluster.folder == one.folder);
    let is_selection =
        !args.clusters.names().is_empty() || !args.render.repository.cluster_folders.is_empty();
    let has_all_clusters = !is_selection
        || (clusters::find(tree, &[])
            .iter()
            .chain(&builder.find_clusters(tree)))
        .all(is_built);
    let checks = FleetChecks {
        builder,
        releases: &args.releases,
        rules,
        schema_locations: &args.schema_location,
        crd_locations: &args.crd_location,
        require_schemas: args.require_schemas,
        has_all_clusters,
        schemas,
    };
    let (report, missing) = checks.run(tree, &clusters, &[])?;
    Ok((report, missing, clusters))
}
