//! Finds CustomResourceDefinitions, in files and among the objects of a cluster. A file is only
//! parsed when an object of its API group is validated.

use std::cell::RefCell;
use std::collections::{BTreeSet, HashMap};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use inferadb_go_compat::crd::Version;
use inferadb_go_compat::yaml;
use serde_json::Value;

use crate::error::{Error, Result};
use crate::kubernetes::object::Object;

/// The definition of an object's kind.
#[derive(Clone)]
pub(crate) enum Definition {
    Version(Rc<Version>),
    /// The definition does not serve the object's version, but these.
    OtherVersions(Vec<String>),
}

/// The CustomResourceDefinitions in files.
pub(crate) struct Definitions {
    files: Vec<File>,
    /// Parsed documents by the index of their file.
    documents: RefCell<HashMap<usize, Rc<Vec<Value>>>>,
    /// By a hash of the definition, and the API version.
    versions: RefCell<HashMap<(u64, String), Rc<Version>>>,
    /// What the files define, by API version and kind.
    kinds: RefCell<HashMap<[String; 2], Option<Definition>>>,
}

struct File {
    path: PathBuf,
    text: String,
    /// Everything that follows `group:`, which includes the API groups of the definitions.
    groups: BTreeSet<String>,
}

impl Definitions {
    /// Reads files and folders. The first definition of a kind is used.
    pub(crate) fn read(locations: &[PathBuf]) -> Result<Self> {
        let mut files = Vec::new();
        for location in locations {
            read_files(location, &mut files)?;
        }
        Ok(Definitions {
            files,
            documents: RefCell::default(),
            versions: RefCell::default(),
            kinds: RefCell::default(),
        })
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.files.is_empty()
    }

    /// Returns the definition of an object's kind. Those in the cluster take precedence over files.
    pub(crate) fn find(
        &self,
        in_cluster: &[&Object],
        object: &Object,
    ) -> Result<Option<Definition>> {
        let group = object.group();
        let kind = object.kind();
        let defines = |document: &Value| {
            is_definition(document)
                && document["spec"]["group"] == group
                && document["spec"]["names"]["kind"] == kind
        };
        if group.is_empty() {
            return Ok(None);
        }
        if let Some(definition) = in_cluster.iter().find(|one| defines(&one.0)) {
            return self
                .version(&definition.0, object, &definition.id().to_string())
                .map(Some);
        }
        let key = [object.api_version(), kind].map(str::to_owned);
        if let Some(definition) = self.kinds.borrow().get(&key) {
            return Ok(definition.clone());
        }
        let mut definition = None;
        for (position, file) in self.files.iter().enumerate() {
            if !file.groups.contains(group) || !file.text.contains(kind) {
                continue;
            }
            let documents = self.documents(position, file)?;
            if let Some(document) = documents.iter().find(|one| defines(one)) {
                let location = file.path.display().to_string();
                definition = Some(self.version(document, object, &location)?);
                break;
            }
        }
        self.kinds.borrow_mut().insert(key, definition.clone());
        Ok(definition)
    }

    /// Returns a defined kind with the object's API version and a similar name. `is_similar`
    /// compares the two names.
    pub(crate) fn suggest_kind(
        &self,
        in_cluster: &[&Object],
        object: &Object,
        is_similar: fn(&str, &str) -> bool,
    ) -> Option<String> {
        let version = object.api_version().rsplit('/').next().unwrap_or_default();
        let similar = |definition: &Value| {
            let spec = &definition["spec"];
            let kind = spec["names"]["kind"]
                .as_str()
                .filter(|kind| is_similar(object.kind(), kind))?;
            let serves = spec["versions"]
                .as_array()?
                .iter()
                .any(|one| one["name"] == version);
            (is_definition(definition) && spec["group"] == object.group() && serves)
                .then(|| kind.to_owned())
        };
        let files = self
            .files
            .iter()
            .enumerate()
            .filter(|(_, file)| file.groups.contains(object.group()));
        let mut documents =
            files.filter_map(|(position, file)| self.documents(position, file).ok());
        in_cluster
            .iter()
            .find_map(|one| similar(&one.0))
            .or_else(|| documents.find_map(|documents| documents.iter().find_map(similar)))
    }

    fn documents(&self, position: usize, file: &File) -> Result<Rc<Vec<Value>>> {
        if let Some(documents) = self.documents.borrow().get(&position) {
            return Ok(Rc::clone(documents));
        }
        let parsed = yaml::parse(&file.text).map_err(|source| Error::Yaml {
            path: file.path.display().to_string(),
            source,
        })?;
        let documents = Rc::new(parsed.iter().map(yaml::Node::to_json).collect::<Vec<_>>());
        self.documents
            .borrow_mut()
            .insert(position, Rc::clone(&documents));
        Ok(documents)
    }

    /// Returns the object's version of a definition. `location` is where the definition comes from.
    fn version(&self, definition: &Value, object: &Object, location: &str) -> Result<Definition> {
        let name = object.api_version().rsplit('/').next().unwrap_or_default();
        let versions = definition["spec"]["versions"]
            .as_array()
            .map_or(&[] as &[Value], Vec::as_slice);
        let served = |version: &&Value| version["served"].as_bool() != Some(false);
        let Some(raw) = versions
            .iter()
            .filter(served)
            .find(|version| version["name"] == name)
        else {
            let names = versions
                .iter()
                .filter(served)
                .filter_map(|version| version["name"].as_str());
            return Ok(Definition::OtherVersions(
                names.map(str::to_owned).collect(),
            ));
        };
        // Several clusters may contain the same definition.
        let mut hasher = DefaultHasher::new();
        definition["spec"]["names"]["kind"]
            .as_str()
            .hash(&mut hasher);
        raw.to_string().hash(&mut hasher);
        let key = (hasher.finish(), object.api_version().to_owned());
        if let Some(version) = self.versions.borrow().get(&key) {
            return Ok(Definition::Version(Rc::clone(version)));
        }
        let version = Version::parse(raw).map_err(|reason| {
            Error::Usage(format!(
                "invalid schema for version {name} in the CustomResourceDefinition of \
                 `{location}`: {reason}"
            ))
        })?;
        let version = Rc::new(version);
        self.versions.borrow_mut().insert(key, Rc::clone(&version));
        Ok(Definition::Version(version))
    }
}

fn is_definition(document: &Value) -> bool {
    document["kind"] == "CustomResourceDefinition"
        && document["apiVersion"]
            .as_str()
            .is_some_and(|version| version.starts_with("apiextensions.k8s.io/"))
}

/// Reads a file, or all YAML and JSON files in a folder and its subfolders.
fn read_files(location: &Path, files: &mut Vec<File>) -> Result<()> {
    let failed = |source| Error::Read {
        path: location.to_owned(),
        source,
    };
    if location.is_dir() {
        let entries: std::io::Result<Vec<PathBuf>> = std::fs::read_dir(location)
            .map_err(failed)?
            .map(|entry| entry.map(|entry| entry.path()))
            .collect();
        let mut entries = entries.map_err(failed)?;
        entries.sort();
        let is_manifest = |path: &Path| {
            path.extension()
                .is_some_and(|end| end == "yaml" || end == "yml" || end == "json")
        };
        for path in entries
            .iter()
            .filter(|path| path.is_dir() || is_manifest(path))
        {
            read_files(path, files)?;
        }
        return Ok(());
    }
    let text = user_files::read(location).map_err(failed)?;
    if text.contains("CustomResourceDefinition") {
        let groups = groups(&text);
        files.push(File {
            path: location.to_owned(),
            text,
            groups,
        });
    }
    Ok(())
}

/// Returns all values of keys named `group`, without parsing the text.
fn groups(text: &str) -> BTreeSet<String> {
    let after = text
        .match_indices("group")
        .filter_map(|(position, word)| text.get(position + word.len()..));
    let value = |rest: &str| {
        let rest = rest
            .trim_start_matches(['"', '\''])
            .strip_prefix(':')?
            .trim_start_matches([' ', '\t', '"', '\'']);
        let end = rest
            .find(|c: char| c.is_whitespace() || matches!(c, '"' | '\'' | ',' | '}'))
            .unwrap_or(rest.len());
        rest.get(..end)
            .filter(|word| !word.is_empty())
            .map(str::to_owned)
    };
    after.filter_map(value).collect()
}
