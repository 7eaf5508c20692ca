//! The names of the user's apps. No app may get the namespace or the requests of another.

use clouds::ProviderType;

use crate::settings::{
    Checked, PLATFORM_NAMESPACES, Problem, Settings, hosts_overlap, record_name, require,
};

/// A Gateway has at most 64 listeners, and the platform needs up to four.
const MAX_HOSTS: usize = 60;
/// A route has at most 32 parents, and that of the health check needs one more.
const MAX_HOSTS_OF_APP: usize = 31;
/// Flux substitutes names without quotes, and YAML 1.1 reads no string in these.
const YAML_WORDS: [&str; 9] = ["y", "n", "yes", "no", "on", "off", "true", "false", "null"];

pub(super) fn check(settings: &Settings) -> Checked {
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
        let path = ["apps", name, "hosts"];
        require(
            app.hosts.len() <= MAX_HOSTS_OF_APP,
            &path,
            format!("an app can have at most {MAX_HOSTS_OF_APP} hosts. Use a wildcard for some."),
        )?;
        for host in &app.hosts {
            check_zone(settings, host).map_err(|why| Problem::new(&path, why))?;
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
             `database` has one. Give one of them `hosts`.",
        )?;
    }
    require(
        taken.len() <= MAX_HOSTS,
        &["apps"],
        format!("the gateway can serve at most {MAX_HOSTS} hosts. Use a wildcard for some."),
    )
}

fn check_zone(settings: &Settings, host: &str) -> Result<(), String> {
    if settings.is_external(host) {
        return check_external(settings, host);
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
fn check_external(settings: &Settings, host: &str) -> Result<(), String> {
    if !settings.profile.is_on_cloud() {
        return Err(format!(
            "`{host}` is not within `localhost`, so nothing resolves it to this machine. Use a name \
             such as `www.localhost`."
        ));
    }
    let is_on_aws = settings
        .regions
        .iter()
        .any(|it| it.cloud == ProviderType::Aws);
    let (reason, domain) = if let Some(parent) = host.strip_prefix("*.") {
        ("a wildcard's certificate needs a DNS challenge", parent)
    } else if settings.regions.len() > 1 {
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
