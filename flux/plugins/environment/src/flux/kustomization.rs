//! Writes one Flux Kustomization whole: a template of the release, with all that differs between
//! clusters.

use inferadb_fleet::repository::tree::Tree;
use inferadb_go_compat::yaml;
use serde_json::{Value as Json, json};

use crate::error::Result;
use crate::yaml_edit;

pub(super) const TEMPLATES: &str = "flux/templates";

/// Why the root Kustomization substitutes variables in an object. It leaves all others alone.
///
/// Each reason has its own label, because the root of format 4 applies a new folder once. It must
/// give a follower its tag, and would fail for a role that it does not know.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Variables {
    Role,
    Tag,
}

impl Variables {
    pub(super) const fn label(self) -> &'static str {
        match self {
            Self::Role => "inferadb.com/has-role",
            Self::Tag => "inferadb.com/follower",
        }
    }
}

#[derive(Default)]
pub(super) struct Kustomization {
    pub(super) name: String,
    /// The name of its template in [`TEMPLATES`].
    pub(super) template: &'static str,
    /// The folder that it builds, from the root of its source.
    pub(super) path: String,
    /// The folders of its Kustomize components, from the root of its source.
    pub(super) components: Vec<String>,
    /// Further entries of `spec` that the template lacks.
    pub(super) spec: Vec<(&'static str, Json)>,
    /// Values for other places, each with its path of keys.
    pub(super) values: Vec<(&'static [&'static str], Json)>,
    pub(super) patches: Vec<Patches>,
    pub(super) variables: Option<Variables>,
}

/// Items of `spec.patches`, below a comment that says where they come from.
pub(super) struct Patches {
    pub(super) comment: String,
    pub(super) items: Vec<Json>,
}

impl Patches {
    pub(super) fn new(comment: impl Into<String>, items: impl IntoIterator<Item = Json>) -> Self {
        Self {
            comment: comment.into(),
            items: items.into_iter().collect(),
        }
    }
}

impl Kustomization {
    pub(super) fn text(&self, release: &Tree) -> Result<String> {
        let mut spec = format!("  path: ./{}\n", self.path);
        if !self.components.is_empty() {
            let components = self.components.iter().map(|it| relative(&self.path, it));
            spec += "  components:\n";
            spec += &indent(&yaml::emit(&components.collect()));
        }
        spec.extend(self.spec.iter().map(|(key, value)| entry(key, value)));

        let file = format!("{TEMPLATES}/{}.yaml.tmpl", self.template);
        let complete = |line| match line {
            "metadata:" => format!("{line}\n{}", entry("name", &json!(self.name))),
            "spec:" => format!("{line}\n{spec}"),
            line => format!("{line}\n"),
        };
        let template = release.text(&file)?;
        let mut text: String = template.lines().map(complete).collect();
        for (path, value) in &self.values {
            text = yaml_edit::set(&file, &text, path, value)?;
        }
        if let Some(variables) = self.variables {
            let label = ["metadata", "labels", variables.label()];
            text = yaml_edit::set(&file, &text, &label, &json!("true"))?;
        }
        let patches = self.patches.iter().filter(|it| !it.items.is_empty());
        let patches: String = patches
            .map(|it| format!("# {}\n{}", it.comment, yaml::emit(&json!(it.items))))
            .collect();
        if !patches.is_empty() {
            text += "  patches:\n";
            text += &indent(&patches);
        }
        Ok(text)
    }
}

/// Returns a `kustomization.yaml` of Kustomize that only lists files.
pub(super) fn file_list<'a>(files: impl IntoIterator<Item = &'a String>) -> String {
    let files: Vec<&String> = files.into_iter().collect();
    "apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\n".to_owned()
        + &yaml::emit(&json!({ "resources": files }))
}

fn entry(key: &str, value: &Json) -> String {
    yaml_edit::entry(key, value, 2)
}

/// Indents the items of a list in `spec`.
fn indent(text: &str) -> String {
    let line = |line| match line {
        "" => "\n".to_owned(),
        line => format!("    {line}\n"),
    };
    text.split_terminator('\n').map(line).collect()
}

/// Returns the path that leads from one folder to another.
fn relative(from: &str, to: &str) -> String {
    let pairs = from.split('/').zip(to.split('/'));
    let shared = pairs.take_while(|(from, to)| from == to).count();
    let up = from.split('/').skip(shared).map(|_| "..");
    let parts: Vec<&str> = up.chain(to.split('/').skip(shared)).collect();
    parts.join("/")
}
