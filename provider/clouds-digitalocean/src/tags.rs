//! Tags. DigitalOcean's are names of up to 255 characters from `[a-zA-Z0-9_:-]`, without values,
//! and their case is ignored.

use clouds::Result;
use clouds::tags::{PREFIX, Tags};
use http::Method;
use s3_client::if_exists;
use serde_json::{Value as Json, json};

use crate::api::types::{Droplet, Tag};
use crate::api::{Api, parse};
use crate::naming;

/// A key and a value of the provider on a Droplet: `inferadb:CLUSTER_ID:KEY:VERSION:VALUE`.
///
/// Replacing a tag takes two calls. If only the first one is made, the Droplet has both tags, and
/// the higher version counts.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct MachineTag {
    pub(crate) cluster_id: String,
    pub(crate) key: String,
    pub(crate) version: u32,
    pub(crate) value: String,
}

impl MachineTag {
    pub(crate) fn parse(name: &str) -> Option<Self> {
        let ["inferadb", cluster_id, key, version, value] = name.split(':').collect::<Vec<_>>()[..]
        else {
            return None;
        };
        Some(Self {
            cluster_id: cluster_id.to_owned(),
            key: format!("{PREFIX}{}", unescape(key)?),
            version: version.parse().ok()?,
            value: unescape(value)?,
        })
    }

    pub(crate) fn name(&self) -> String {
        let key = escape(self.key.trim_start_matches(PREFIX));
        format!(
            "{}:{key}:{}:{}",
            naming::tag(&self.cluster_id),
            self.version,
            escape(&self.value)
        )
    }

    /// Returns the provider's tags among these names, oldest first.
    pub(crate) fn all(names: &[String]) -> Vec<Self> {
        let mut tags: Vec<Self> = names.iter().filter_map(|name| Self::parse(name)).collect();
        tags.sort_by_key(|tag| tag.version);
        tags
    }
}

fn escape(text: &str) -> String {
    let is_plain = |byte: u8| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-');
    text.bytes()
        .map(|byte| {
            if is_plain(byte) {
                char::from(byte).to_string()
            } else {
                format!("_{byte:02x}")
            }
        })
        .collect()
}

fn unescape(text: &str) -> Option<String> {
    let mut parts = text.split('_');
    let mut bytes = parts.next()?.as_bytes().to_vec();
    for part in parts {
        let (code, rest) = part.split_at_checked(2)?;
        bytes.push(u8::from_str_radix(code, 16).ok()?);
        bytes.extend(rest.bytes());
    }
    String::from_utf8(bytes).ok()
}

/// Returns the user's tags as `key:value`, with `_` for other characters. Only people read them:
/// anchors have the exact ones.
pub(crate) fn of_user(tags: &Tags) -> Vec<String> {
    let plain = |text: &str| {
        text.replace(|c: char| !c.is_ascii_alphanumeric() && c != '-', "_")
            .to_lowercase()
    };
    let own = tags.iter().filter(|(key, _)| !key.starts_with(PREFIX));
    own.map(|(key, value)| {
        format!("{}:{}", plain(key), plain(value))
            .chars()
            .take(255)
            .collect()
    })
    .collect()
}

/// Creates a tag unless it exists. Returns its name in the case that URLs need.
pub(crate) async fn ensure(api: &Api, name: &str) -> Result<String> {
    let response = api
        .change(
            "tag:create",
            Method::POST,
            "/v2/tags",
            Some(&json!({ "name": name })),
        )
        .await?;
    Ok(parse::<Tag>("tag:create", &response, "tag")?.name)
}

/// Adds a tag to the Droplets that lack it, and waits until the list shows it.
pub(crate) async fn add(api: &Api, name: &str, droplets: &[Droplet]) -> Result<()> {
    let droplets: Vec<&Droplet> = droplets
        .iter()
        .filter(|droplet| !droplet.has_tag(name))
        .collect();
    let Some(last) = droplets.last() else {
        return Ok(());
    };
    let path = format!("/v2/tags/{}/resources", ensure(api, name).await?);
    api.change(
        "tag:create",
        Method::POST,
        &path,
        Some(&resources(&droplets)),
    )
    .await?;
    api.wait_for_droplet(last, "tagged", |droplet| droplet.has_tag(name))
        .await
}

/// Removes a tag from the Droplets that have it, and waits until the list shows it.
pub(crate) async fn remove(api: &Api, name: &str, droplets: &[Droplet]) -> Result<()> {
    let droplets: Vec<&Droplet> = droplets
        .iter()
        .filter(|droplet| droplet.has_tag(name))
        .collect();
    let Some(last) = droplets.last() else {
        return Ok(());
    };
    let name = last
        .tags
        .iter()
        .find(|tag| tag.eq_ignore_ascii_case(name))
        .map_or(name, String::as_str);
    api.change(
        "tag:delete",
        Method::DELETE,
        &format!("/v2/tags/{name}/resources"),
        Some(&resources(&droplets)),
    )
    .await?;
    api.wait_for_droplet(last, "untagged", |droplet| !droplet.has_tag(name))
        .await
}

fn resources(droplets: &[&Droplet]) -> Json {
    let resources = droplets.iter().map(
        |droplet| json!({ "resource_id": droplet.id.to_string(), "resource_type": "droplet" }),
    );
    json!({ "resources": resources.collect::<Vec<_>>() })
}

/// Deletes the tags of an anchor. They are objects of their own, and outlive the Droplets.
pub(crate) async fn delete_all(api: &Api, anchor_id: &str) -> Result<()> {
    let prefix = format!("{}:", naming::tag(anchor_id));
    for Tag { name } in api.pages("tag:read", "/v2/tags", "", "tags").await? {
        if format!("{name}:").starts_with(&prefix) {
            if_exists(
                api.change(
                    "tag:delete",
                    Method::DELETE,
                    &format!("/v2/tags/{name}"),
                    None,
                )
                .await,
            )?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_value_survives_a_tag() {
        for value in ["", "v1.14", "50:gp3@", "_2e", "Zürich"] {
            let tag = MachineTag {
                cluster_id: "a-1".to_owned(),
                key: format!("{PREFIX}disk"),
                version: 2,
                value: value.to_owned(),
            };
            assert!(
                tag.name()
                    .bytes()
                    .all(|c| matches!(c, b'a'..=b'z' | b'0'..=b'9' | b'_' | b':' | b'-')),
                "{}",
                tag.name()
            );
            assert_eq!(MachineTag::parse(&tag.name()), Some(tag));
        }
    }

    #[test]
    fn versions_are_sorted_as_numbers() {
        let names = ["inferadb:a:k:10:new", "team:a", "inferadb:a:k:9:old"].map(str::to_owned);
        assert_eq!(
            MachineTag::all(&names)
                .iter()
                .map(|tag| &tag.value)
                .collect::<Vec<_>>(),
            ["old", "new"]
        );
    }

    #[test]
    fn a_tag_of_the_user_cannot_imitate_a_value_of_the_provider() {
        assert_eq!(
            of_user(&Tags::from([(
                "inferadb:a".to_owned(),
                "role:9:Worker".to_owned()
            )])),
            ["inferadb_a:role_9_worker"]
        );
    }
}
