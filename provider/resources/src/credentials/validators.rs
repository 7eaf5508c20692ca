//! Checks the arguments of credentials.

use std::time::Duration;

use tf_provider::{Value, format_duration, parse_duration};

/// The roles that Talos can grant to users (`pkg/machinery/role`). It ignores others.
const ROLES: &[&str] = &[
    "os:admin",
    "os:operator",
    "os:reader",
    "os:etcd:backup",
    "os:image:verifier",
    "os:meta:writer",
    "os:impersonator",
];

/// The shortest and the longest lifetime of a certificate.
const TTL: (Duration, Duration) = (Duration::from_mins(1), Duration::from_hours(365 * 24));

/// Parses the lifetime of a certificate.
pub(crate) fn parse_ttl(text: &str) -> Result<time::Duration, String> {
    let (min, max) = TTL;
    let ttl = parse_duration(text).filter(|ttl| (min..=max).contains(ttl));
    ttl.and_then(|ttl| time::Duration::try_from(ttl).ok())
        .ok_or_else(|| {
            format!(
                "`{text}` is not a duration between `{}` and `{}`. Use the units `h`, `m` and \
                 `s`, such as `90m` or `1h30m`.",
                format_duration(min),
                format_duration(max)
            )
        })
}

pub(super) fn ttl(text: &str) -> Result<(), String> {
    parse_ttl(text).map(|_| ())
}

/// Checks a role of the Talos API.
pub(crate) fn check_role(role: &str) -> Result<(), String> {
    if ROLES.contains(&role) {
        return Ok(());
    }
    let roles: Vec<String> = ROLES.iter().map(|role| format!("`{role}`")).collect();
    Err(format!(
        "Talos has no role `{role}`. Use {}.",
        roles.join(", ")
    ))
}

pub(super) fn roles(roles: &[Value<String>]) -> Result<(), String> {
    not_empty(roles)?;
    roles
        .iter()
        .filter_map(Value::as_str)
        .try_for_each(check_role)
}

pub(super) fn groups(groups: &[Value<String>]) -> Result<(), String> {
    not_empty(groups)?;
    if groups.iter().any(|group| group.as_str() == Some("")) {
        Err("The name of a group is empty.".to_owned())
    } else {
        Ok(())
    }
}

fn not_empty(list: &[Value<String>]) -> Result<(), String> {
    if list.is_empty() {
        Err("The list is empty. Add an element, or remove the attribute.".to_owned())
    } else {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lifetimes_are_between_a_minute_and_a_year() {
        assert_eq!(parse_ttl("90m"), Ok(time::Duration::minutes(90)));
        insta::assert_snapshot!(parse_ttl("59s").unwrap_err(), @"`59s` is not a duration between `1m` and `8760h`. Use the units `h`, `m` and `s`, such as `90m` or `1h30m`.");
        assert!(parse_ttl("8761h").is_err() && parse_ttl("1d").is_err());
    }

    #[test]
    fn accepts_only_roles_of_talos() {
        let list = |names: &[&str]| {
            names
                .iter()
                .map(|name| Value::from(*name))
                .collect::<Vec<_>>()
        };
        assert_eq!(roles(&list(&["os:reader", "os:etcd:backup"])), Ok(()));
        insta::assert_snapshot!(roles(&list(&["reader"])).unwrap_err(), @"Talos has no role `reader`. Use `os:admin`, `os:operator`, `os:reader`, `os:etcd:backup`, `os:image:verifier`, `os:meta:writer`, `os:impersonator`.");
        assert!(roles(&list(&[])).is_err() && groups(&list(&[""])).is_err());
    }
}
