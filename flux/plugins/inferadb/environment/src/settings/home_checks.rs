//! The rules that depend on the environment's home.

use clouds::gcp::dual_region;

use super::checks::{Checked, Problem, check_region_name, require};
use super::environment::Settings;
use super::home::Home;
use super::region::Region;

pub(super) fn check(settings: &Settings) -> Checked {
    match settings.home() {
        None | Some(Home::Aws) => Ok(()),
        Some(Home::DigitalOcean) => {
            require(
                !settings.profile.is_full() || settings.secret_recipients.len() >= 2,
                &["secret_recipients"],
                "losing one age key would lose the master key, and with it all backups. Add a \
                 second key to `secret_recipients`, and keep it in another place.",
            )?;
            require(
                settings.ci.as_ref().is_none_or(|ci| !ci.deploy),
                &["ci", "deploy"],
                "DigitalOcean has no roles that CI could assume. Remove `deploy`.",
            )
        }
        Some(Home::Gcp) => require(
            settings.ci.as_ref().is_none_or(|ci| !ci.deploy),
            &["ci", "deploy"],
            "the roles of CI exist only with the home `aws`. Remove `deploy`.",
        ),
    }
}

pub(super) fn check_region(settings: &Settings, region: &Region) -> Checked {
    let Some(home) = settings.home() else {
        return Ok(());
    };
    home.check_cloud(region.cloud)
        .map_err(|why| Problem::new(&["regions", &region.name, "cloud"], why))?;
    match home {
        Home::Aws => check_aws_regions(settings, region),
        Home::DigitalOcean => check_backup_region(settings, region),
        Home::Gcp => check_second_region(settings, region),
    }
}

fn check_aws_regions(settings: &Settings, region: &Region) -> Checked {
    let at = |key| ["regions", region.name.as_str(), key];
    require(
        region.aws_region().is_some(),
        &at("aws_region"),
        "the region's state, secrets and buckets are on AWS. Set `aws_region` to a nearby region.",
    )?;
    let replica = region.backup_replica_region.as_deref();
    require(
        !settings.replicates_backups() || (replica.is_some() && replica != region.aws_region()),
        &at("backup_replica_region"),
        "the backups would be lost with the region. Set `backup_replica_region` to another AWS \
         region.",
    )?;
    let partition = |name: &str| ["cn-", "eusc-", "us-gov-"].map(|start| name.starts_with(start));
    let first = settings.state_regions.first().map(|name| partition(name));
    require(
        region
            .aws_region()
            .into_iter()
            .chain(replica)
            .all(|name| Some(partition(name)) == first),
        &at("region"),
        "an account cannot use regions in different AWS partitions. Choose another region.",
    )
}

/// Checks that the backups are in another place than the cluster. Spaces cannot replicate a bucket,
/// so the only copy would otherwise be lost with the region.
fn check_backup_region(settings: &Settings, region: &Region) -> Checked {
    if settings.backup.is_none() {
        return Ok(());
    }
    let path = ["regions", region.name.as_str(), "backup_region"];
    let place = region.backup_region.as_deref();
    if let Some(place) = place {
        check_region_name(region.cloud, place).map_err(|why| Problem::new(&path, why))?;
        let spaces = (region.cloud.descriptor().bucket_region)(place);
        require(
            spaces == place,
            &path,
            format!("`{place}` has no Spaces. Use `{spaces}`."),
        )?;
    }
    // `sfo2` and `sfo3` are in one city.
    let city = |name: &str| name.trim_end_matches(char::is_numeric).to_owned();
    require(
        place.is_some_and(|place| city(place) != city(&region.region)),
        &path,
        "the backups would be lost with the region. Set `backup_region` to a region in another \
         city.",
    )
}

/// Checks the second region of the backups. Cloud Storage keeps one bucket in both regions.
fn check_second_region(settings: &Settings, region: &Region) -> Checked {
    if !settings.replicates_backups() {
        return Ok(());
    }
    let path = ["regions", region.name.as_str(), "backup_replica_region"];
    let second = region.backup_replica_region.as_deref().ok_or_else(|| {
        Problem::new(
            &path,
            "the backups would be lost with the region. Set `backup_replica_region` to another \
             region of Google Cloud, or `backup.replicate` to `false`.",
        )
    })?;
    dual_region(&region.region, second)
        .map(drop)
        .map_err(|why| {
            let message = format!("{why} To do without a copy, set `backup.replicate` to `false`.");
            Problem::new(&path, message)
        })
}
