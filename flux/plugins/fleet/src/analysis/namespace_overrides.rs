//! The namespaces that `kustomization.yaml` files set for the manifests that they include. Two
//! manifests with the same name can only be distinguished by these.

use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;

use inferadb_go_compat::yaml::Node;

use crate::render::kustomization::KUSTOMIZATION_FILE_NAMES;
use crate::repository::tree::join;

/// Longer chains of includes do not occur.
const MAX_DEPTH: usize = 20;

/// The `kustomization.yaml` files of a build.
pub(crate) struct NamespaceOverrides {
    /// By the path of a file, or of a folder with a `kustomization.yaml`: the files that include
    /// it.
    parents: HashMap<String, Vec<Rc<Parent>>>,
}

struct Parent {
    folder: String,
    namespace: Option<String>,
}

impl NamespaceOverrides {
    /// Reads the `kustomization.yaml` files among `files`.
    pub(crate) fn new(files: &[String], documents: impl Fn(&str) -> Rc<Vec<Node>>) -> Self {
        let mut parents: HashMap<String, Vec<Rc<Parent>>> = HashMap::new();
        for file in files {
            let (folder, name) = file.rsplit_once('/').unwrap_or(("", file));
            if !KUSTOMIZATION_FILE_NAMES.contains(&name) {
                continue;
            }
            let documents = documents(file);
            let Some(document) = documents.first() else {
                continue;
            };
            let namespace = document
                .at(&["namespace"])
                .and_then(Node::text)
                .map(str::to_owned);
            let parent = Rc::new(Parent {
                folder: folder.to_owned(),
                namespace,
            });
            for field in ["resources", "components", "bases"] {
                let included = document
                    .at(&[field])
                    .map_or(&[] as &[Node], Node::items)
                    .iter()
                    .filter_map(Node::text);
                for path in included.filter_map(|path| join(folder, path)) {
                    parents.entry(path).or_default().push(Rc::clone(&parent));
                }
            }
        }
        NamespaceOverrides { parents }
    }

    /// Returns the namespaces that the objects of a file can get.
    pub(crate) fn of(&self, file: &str) -> BTreeSet<&str> {
        let mut namespaces = BTreeSet::new();
        self.collect(file, None, 0, &mut namespaces);
        namespaces
    }

    /// Follows the includes outwards. The outermost namespace applies.
    fn collect<'s>(
        &'s self,
        path: &str,
        inner: Option<&'s str>,
        depth: usize,
        namespaces: &mut BTreeSet<&'s str>,
    ) {
        match self.parents.get(path).filter(|_| depth < MAX_DEPTH) {
            Some(parents) => {
                for parent in parents {
                    self.collect(
                        &parent.folder,
                        parent.namespace.as_deref().or(inner),
                        depth + 1,
                        namespaces,
                    );
                }
            }
            None => namespaces.extend(inner),
        }
    }
}
