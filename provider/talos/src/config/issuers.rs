//! The issuers of service-account tokens. An API server issues tokens with the first one, and
//! accepts those of all.

use crate::value::{ConfigValue, Map};

use super::MachineConfig;
use super::documents::Documents;

const ARGUMENT: &str = "service-account-issuer";
/// The document with the issuers since contract v1.14.
const DOCUMENT: &str = "KubeServiceAccountConfig";

impl MachineConfig {
    /// Returns the issuers of a control-plane node. By default, it is the endpoint of the cluster.
    pub fn service_account_issuers(&self) -> Vec<&str> {
        let documents = self.documents();
        let settings = super::Component::ApiServer
            .settings(documents)
            .map(|(_, settings)| settings);
        if let Some(argument) = settings.and_then(|settings| settings.at(&["extraArgs", ARGUMENT]))
        {
            return texts(argument);
        }
        match documents.get(DOCUMENT) {
            Some(document) => {
                let values = [
                    document.at(&["issuer", "issuerURL"]),
                    document.at(&["accepted", "issuers"]),
                ];
                values.into_iter().flatten().flat_map(texts).collect()
            }
            None => documents
                .cluster_text(&["controlPlane", "endpoint"])
                .into_iter()
                .collect(),
        }
    }

    /// Returns the endpoint that the service-account tokens of a control-plane node are for, if the
    /// config names one.
    pub fn token_endpoint(&self) -> Option<&str> {
        let documents = self.documents();
        let audience = match documents.get(DOCUMENT) {
            Some(document) => document
                .at(&["accepted", "audiences"])
                .or(document.at(&["issuer", "issuerURL"]))
                .and_then(|value| texts(value).first().copied()),
            None => documents.cluster_text(&["apiServer", "extraArgs", "api-audiences"]),
        };
        // A patch can set other audiences.
        audience.filter(|url| url.ends_with(":6443") && !url.contains(','))
    }

    /// Returns the config of a control-plane node with other issuers. The audiences of tokens stay
    /// the same. Requires Talos v1.13.
    #[must_use]
    pub fn with_service_account_issuers(&self, issuer: &str, accepted: &str) -> Self {
        let mut documents = self.documents().clone();
        set(&mut documents, issuer, accepted);
        Self::new(documents)
    }
}

/// Returns a string, or the strings of a list.
fn texts(value: &ConfigValue) -> Vec<&str> {
    value
        .as_list()
        .unwrap_or(std::slice::from_ref(value))
        .iter()
        .filter_map(ConfigValue::as_text)
        .collect()
}

pub(super) fn set(documents: &mut Documents, issuer: &str, accepted: &str) {
    let list =
        |texts: &[&str]| ConfigValue::List(texts.iter().map(|text| (*text).into()).collect());
    let has_argument = |document: &ConfigValue| document.at(&["extraArgs", ARGUMENT]).is_some();
    let has_document = documents.get(DOCUMENT).is_some();
    for document in documents.all_mut() {
        match document.text_at(&["kind"]) {
            Some(DOCUMENT) => {
                // The audience defaults to the issuer.
                if let (None, Some(previous)) = (
                    document.at(&["accepted", "audiences"]),
                    document.text_at(&["issuer", "issuerURL"]),
                ) {
                    let audiences = list(&[previous]);
                    insert(document, &["accepted"], "audiences", audiences);
                }
                insert(document, &["issuer"], "issuerURL", issuer.into());
                insert(document, &["accepted"], "issuers", list(&[accepted]));
            }
            Some("KubeAPIServerConfig") if has_argument(document) => {
                insert(
                    document,
                    &["extraArgs"],
                    ARGUMENT,
                    list(&[issuer, accepted]),
                );
            }
            None if !has_document => {
                insert(
                    document,
                    &["cluster", "apiServer", "extraArgs"],
                    ARGUMENT,
                    list(&[issuer, accepted]),
                );
            }
            _ => {}
        }
    }
}

/// Sets a field of the map at `path`, and creates the maps that are missing.
fn insert(document: &mut ConfigValue, path: &[&str], key: &str, value: ConfigValue) {
    let Some(map) = document.as_map_mut() else {
        return;
    };
    let Some((first, rest)) = path.split_first() else {
        return map.insert(key, value);
    };
    if map.get(first).and_then(ConfigValue::as_map).is_none() {
        map.insert(*first, Map::new().into());
    }
    if let Some(child) = map.get_mut(first) {
        insert(child, rest, key, value);
    }
}
