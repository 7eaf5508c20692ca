//! The names of the user's apps. No app may get the namespace or the requests of another.

use clouds::ProviderType;

use crate::homes::{MAX_BUCKET_NAME, app_bucket};
use crate::settings::{
    App, Checked, Component, PLATFORM_NAMESPACES, Problem, Profile, Settings, hosts_overlap,
    record_name, require,
};

/// A Gateway has at most 64 listeners, and the platform needs up to four.
const MAX_HOSTS: usize = 60;
/// A route has at most 32 parents, and that of the health check needs one more.
const MAX_HOSTS_OF_APP: usize = 31;
/// Flux substitutes names without quotes, and YAML 1.1 reads no string in these.
const YAML_WORDS: [&str; 9] = ["y", "n", "yes", "no", "on", "off", "true", "false", "null"];

pub(super) fn check(environment: &str, settings: &Settings) -> Checked {
    let inferadb = settings.zone().filter(|_| settings.has_inferadb());
    let inferadb = inferadb.map(|zone| format!("{}.{zone}", settings.dns_record));
    let mut taken = Vec::from_iter(inferadb.as_deref().map(|host| ("inferadb", host)));
    for (name, app) in &settings.apps {
        // The policies for apps would replace the platform's, and could cut off Flux itself.
        require(
            !name.starts_with("kube-") && !PLATFORM_NAMESPACES.contains(&name.as_str()),
            &["apps", name],
            format!("the namespace `{name}` belongs to the platform. Choose another name."),
        )?;
        for word in std::iter::once(name).chain(&app.service) {
            require(
                !YAML_WORDS.contains(&word.as_str()),
                &["apps", name],
                format!("YAML does not read `{word}` as a name. Choose another one."),
            )?;
        }
        require(
            !app.database || settings.has_database(),
            &["apps", name, "database"],
            "the environment has no database. Before `bootstrap`, add `foundationdb` to \
             `components`, or pass `--with foundationdb` to `init`.",
        )?;
        require(
            !app.database || name != "epoch",
            &["apps", name],
            "the database needs the path `/healthz/epoch` on this app's hosts. Choose another name.",
        )?;
        require(
            !app.postgres || settings.has(Component::Postgres),
            &["apps", name, "postgres"],
            "the environment has no PostgreSQL operator. Add `postgres` to `components`, or pass \
             `--with postgres` to `init`.",
        )?;
        check_vault(settings, name, app)?;
        check_follows(settings, name, app)?;
        check_egress(name, app)?;
        check_regions(settings, name, app)
            .map_err(|why| Problem::new(&["apps", name, "regions"], why))?;
        let regions = settings.regions.iter();
        for bucket in regions.filter_map(|it| app_bucket(environment, settings, it, name)) {
            require(
                bucket.name.len() <= MAX_BUCKET_NAME,
                &["apps", name],
                format!(
                    "`{}` exceeds the limit of {MAX_BUCKET_NAME} characters for buckets. Choose a \
                     shorter name for the app.",
                    bucket.name
                ),
            )?;
        }
        let path = ["apps", name, "hosts"];
        require(
            app.hosts.len() <= MAX_HOSTS_OF_APP,
            &path,
            format!("an app can have at most {MAX_HOSTS_OF_APP} hosts. Use a wildcard for some."),
        )?;
        for host in &app.hosts {
            check_zone(settings, app, host).map_err(|why| Problem::new(&path, why))?;
            let mut others = taken.iter().filter(|(owner, _)| owner != name);
            if let Some((owner, other)) = others.find(|(_, other)| hosts_overlap(host, other)) {
                let message = format!(
                    "`{host}` overlaps with `{other}` of `{owner}`, so one could get the requests \
                     of the other. Give each name to one app."
                );
                return Err(Problem::new(&path, message));
            }
            // A browser would send its requests over a connection to the wildcard's listener.
            let wildcard = host.split_once('.').map(|(_, rest)| format!("*.{rest}"));
            if let Some(wildcard) = wildcard.filter(|it| it != host && app.hosts.contains(it)) {
                let message = format!("`{wildcard}` includes `{host}`. Remove `{host}`.");
                return Err(Problem::new(&path, message));
            }
            taken.push((name, host));
        }
    }
    if let Some((name, _)) = settings.database_apps().next() {
        require(
            settings.regions.len() == 1 || settings.gate_url().is_some(),
            &["apps", name],
            "after a failover, the old region learns of it through a public name, and no app with \
             `database` has one. Give one of them `hosts` and a `health` path.",
        )?;
    }
    require(
        taken.len() <= MAX_HOSTS,
        &["apps"],
        format!("the gateway can serve at most {MAX_HOSTS} hosts. Use a wildcard for some."),
    )
}

fn check_vault(settings: &Settings, name: &str, app: &App) -> Checked {
    require(
        !app.vault || settings.vault.is_some(),
        &["apps", name, "vault"],
        "the environment has no Vault. Set `vault.url`.",
    )?;
    require(
        !app.vault || app.secrets.is_empty(),
        &["apps", name, "secrets"],
        "no command writes to Vault. Put these variables there, and remove `secrets`.",
    )
}

fn check_egress(name: &str, app: &App) -> Checked {
    let path = ["apps", name, "egress"];
    require(
        app.egress.is_none() || !app.cluster_admin,
        &path,
        "an app with `cluster_admin` can remove this limit. Remove one of the two keys.",
    )?;
    require(
        (app.egress_hosts()).all(|(_, port)| port.parse::<u16>().is_ok()),
        &path,
        "a port is above 65535. Correct it.",
    )
}

fn check_follows(settings: &Settings, name: &str, app: &App) -> Checked {
    let Some(follows) = &app.follows else {
        return Ok(());
    };
    require(
        settings.profile != Profile::Production,
        &["apps", name, "follows"],
        "production only runs the versions in Git. Follow the tags in staging, and promote them.",
    )?;
    require(
        follows.semver.is_some() || follows.tags.is_some(),
        &["apps", name, "follows"],
        "set `semver` or `tags`, which say which tag is the newest.",
    )?;
    require(
        (follows.tags.as_ref()).is_none_or(|tags| regex::Regex::new(tags).is_ok()),
        &["apps", name, "follows", "tags"],
        "`follows.tags` is no regular expression. Use one such as `^main-`.",
    )?;
    require(
        (follows.semver.as_deref()).is_none_or(inferadb_fleet::is_version_range),
        &["apps", name, "follows", "semver"],
        "`follows.semver` is no range of versions. Use one such as `>=1.0.0`, or `*` for all.",
    )
}

/// A second region must not split an app's data unless the user asks for that.
fn check_regions(settings: &Settings, name: &str, app: &App) -> Result<(), String> {
    let permanent: Vec<&str> = settings
        .permanent_regions()
        .map(|it| it.name.as_str())
        .collect();
    let Some(regions) = &app.regions else {
        return match permanent[..] {
            [_, _, ..] if app.database && app.postgres => Err(
                "an app with `database` follows a failover, but its PostgreSQL would not. Move one \
                 of them into another app."
                    .to_owned(),
            ),
            [first, _, ..] if !app.database => Err(format!(
                "each region would run its own copy of `{name}`, with its own data and Jobs. Set \
                 `apps.{name}.regions` to `[{first}]`. List several regions only for an app without state."
            )),
            _ => Ok(()),
        };
    };
    if app.database {
        return Err(
            "an app with `database` runs in the active region. Remove `regions`.".to_owned(),
        );
    }
    if let Some(unknown) = regions.iter().find(|it| !permanent.contains(&it.as_str())) {
        return Err(format!(
            "`{name}` runs in `{unknown}`, which is not a permanent region. Use one of: {}.",
            permanent.join(", ")
        ));
    }
    match regions.len() {
        2.. if app.postgres => Err(format!(
            "each region would have its own PostgreSQL, with other data. Keep `{name}` in one region."
        )),
        2.. if !app.hosts.is_empty() && app.health().is_none() => Err(format!(
            "without a health check, DNS cannot choose a region. Set `apps.{name}.health`, or keep \
             the app in one region."
        )),
        _ => Ok(()),
    }
}

fn check_zone(settings: &Settings, app: &App, host: &str) -> Result<(), String> {
    if settings.is_external(host) {
        return check_external(settings, app, host);
    }
    let mut delegations = settings.delegations.keys();
    match delegations.find(|subdomain| record_name(host, subdomain).is_some()) {
        Some(subdomain) => Err(format!(
            "`{host}` is within `{subdomain}`, which is delegated to another zone. Use another name."
        )),
        None => Ok(()),
    }
}

/// The user points such a host to one load balancer, and its certificate has an HTTP challenge.
fn check_external(settings: &Settings, app: &App, host: &str) -> Result<(), String> {
    if !settings.profile.is_on_cloud() {
        return Err(format!(
            "`{host}` is not within `localhost`, so nothing resolves it to this machine. Use a name \
             such as `www.localhost`."
        ));
    }
    let regions = || settings.regions.iter().filter(|it| app.runs_in(it));
    let is_on_aws = regions().any(|it| it.cloud == ProviderType::Aws);
    let (reason, domain) = if let Some(parent) = host.strip_prefix("*.") {
        ("a wildcard's certificate needs a DNS challenge", parent)
    } else if regions().count() > 1 {
        ("its record must move between the regions", host)
    } else if is_on_aws && host.split('.').count() == 2 {
        (
            "a load balancer on AWS needs a CNAME record, which a bare domain cannot have",
            host,
        )
    } else {
        return Ok(());
    };
    let next_step = match &settings.domain {
        Some(zone) => format!("Use a name within `{zone}`."),
        None if domain.split('.').count() > 2 => format!("Set `domain` to `{domain}`."),
        None => format!(
            "Set `domain` to an unused subdomain such as `app.{domain}`, and use a name within it. To \
             keep this name, set it to `{domain}`, which moves all its records."
        ),
    };
    Err(format!(
        "`{host}` needs a DNS zone of the environment, because {reason}. {next_step}"
    ))
}
