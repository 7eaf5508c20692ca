//! Merges a context into a kubeconfig or talosconfig, and keeps everything else in the file.

use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::{Map, Value as Json, json};
use tf_provider::Diagnostic;
use user_files::Content;
use zeroize::Zeroizing;

const LOCK_ATTEMPTS: u32 = 50;
const LOCK_PAUSE: Duration = Duration::from_millis(100);

#[derive(Clone, Copy)]
pub(super) enum Format {
    Kubeconfig,
    Talosconfig,
}

/// Adds the entries of `config` to the file, and replaces those with the same names. Returns the
/// number of other contexts.
pub(super) fn merge(path: &Path, format: Format, config: &Json) -> Result<usize, Diagnostic> {
    let merged = edit(path, format, |existing| format.merge(existing, config))?;
    let contexts = &merged["contexts"];
    Ok(contexts
        .as_array()
        .map(Vec::len)
        .or(contexts.as_object().map(Map::len))
        .unwrap_or_default()
        .saturating_sub(1))
}

/// Removes the contexts `ROLE@CLUSTER` from a kubeconfig, with the users and clusters that no other
/// context has. Returns the names of the contexts. Any other file stays as it is.
pub(super) fn remove_contexts(path: &Path, cluster: &str) -> Result<Vec<String>, Diagnostic> {
    let is_own = |context: &Json| {
        let parts = context["name"].as_str().and_then(|it| it.rsplit_once('@'));
        parts.is_some_and(|(_, it)| it == cluster) && context["context"]["cluster"] == cluster
    };
    let contexts = |config: &Map<String, Json>| {
        let contexts = config.get("contexts").and_then(Json::as_array);
        contexts.cloned().unwrap_or_default()
    };
    // Writing the file would change its layout.
    let text = user_files::read(path).map(Zeroizing::new);
    let existing = text.ok().and_then(|text| parse(&text).ok());
    if !existing.is_some_and(|config| contexts(&config).iter().any(is_own)) {
        return Ok(Vec::new());
    }
    let mut names = Vec::new();
    edit(path, Format::Kubeconfig, |mut config| {
        let (own, others): (Vec<Json>, Vec<Json>) = contexts(&config).into_iter().partition(is_own);
        for (list, key) in [("users", "user"), ("clusters", "cluster")] {
            let uses = |all: &[Json], name: &Json| all.iter().any(|it| it["context"][key] == *name);
            if let Some(Json::Array(entries)) = config.get_mut(list) {
                entries.retain(|it| !uses(&own, &it["name"]) || uses(&others, &it["name"]));
            }
        }
        if let Some(current) = config.get_mut("current-context")
            && own.iter().any(|it| it["name"] == *current)
        {
            *current = json!("");
        }
        names.extend(
            own.iter()
                .filter_map(|it| it["name"].as_str().map(str::to_owned)),
        );
        config.insert("contexts".to_owned(), others.into());
        Some(config.into())
    })?;
    Ok(names)
}

/// Replaces the content of the file, and returns it. `change` returns `None` for an invalid file.
fn edit(
    path: &Path,
    format: Format,
    change: impl FnOnce(Map<String, Json>) -> Option<Json>,
) -> Result<Json, Diagnostic> {
    let failed = |error: io::Error| {
        Diagnostic::error(format!("Cannot write `{}`", path.display())).detail(format!("{error}."))
    };
    create_folder(path).map_err(failed)?;
    let _lock = Lock::take(path).map_err(failed)?;
    // People link these files into folders that they manage.
    let target = fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
    let text = match fs::metadata(&target) {
        Ok(file) if file.is_file() => Zeroizing::new(user_files::read(&target).map_err(failed)?),
        Ok(_) => return Err(failed(io::Error::other("It is not a regular file"))),
        Err(error) if error.kind() == ErrorKind::NotFound => Zeroizing::default(),
        Err(error) => return Err(failed(error)),
    };
    let changed = parse(&text)
        .and_then(|config| change(config).ok_or_else(|| "It has other keys.".to_owned()))
        .map_err(|cause| {
            let summary = format!("`{}` is not a valid {}", path.display(), format.name());
            Diagnostic::error(summary).detail(format!(
                "{cause} The file was not changed. Repair or delete it, or choose another file."
            ))
        })?;
    // The entries are written anew, so the user's comments move to the top.
    let comments = yaml_events::comments(&text).into_iter();
    let comments = Zeroizing::new(comments.map(|(_, text)| text + "\n").collect::<String>());
    let text = Zeroizing::new([comments.as_str(), &to_yaml(&changed)?].concat());
    write_private(&target, &text).map_err(failed)?;
    Ok(changed)
}

/// Returns the only document, or the cause as a sentence. The parser's message would quote the
/// file, which has keys in it.
fn parse(text: &str) -> Result<Map<String, Json>, String> {
    let documents: Vec<Json> = serde_saphyr::from_multiple(text).map_err(|error| {
        let place = error.location();
        let place = place.map_or_default(|place| format!(" in line {}", place.line()));
        format!("It has invalid YAML or a repeated key{place}.")
    })?;
    let mut documents = documents.into_iter().filter(|document| !document.is_null());
    match (documents.next(), documents.next()) {
        (None, _) => Ok(Map::new()),
        (Some(Json::Object(config)), None) => Ok(config),
        (Some(_), None) => Err("It is not a mapping.".to_owned()),
        (Some(_), Some(_)) => Err("It has a second document after `---`.".to_owned()),
    }
}

pub(super) fn to_yaml(config: &Json) -> Result<Zeroizing<String>, Diagnostic> {
    // Each value on one line, as kubectl writes it.
    let options = serde_saphyr::ser_options! { prefer_block_scalars: false };
    let text = serde_saphyr::to_string_with_options(config, options).map(Zeroizing::new);
    text.map_err(|error| {
        Diagnostic::error("Cannot write the credentials").detail(format!("{error}."))
    })
}

impl Format {
    fn name(self) -> &'static str {
        match self {
            Format::Kubeconfig => "kubeconfig",
            Format::Talosconfig => "talosconfig",
        }
    }

    /// Returns `None` if the file is of another kind.
    fn merge(self, mut existing: Map<String, Json>, config: &Json) -> Option<Json> {
        let config = config.as_object()?;
        let is_related = existing.is_empty() || existing.keys().any(|key| config.contains_key(key));
        let kind = if let Format::Kubeconfig = self {
            json!("Config")
        } else {
            Json::Null
        };
        if !is_related
            || existing
                .get("kind")
                .is_some_and(|existing| *existing != kind)
        {
            return None;
        }
        for (key, new) in config {
            match (existing.entry(key).or_insert(Json::Null), new) {
                (Json::Array(entries), Json::Array(new)) => {
                    entries.retain(|entry| new.iter().all(|new| new["name"] != entry["name"]));
                    entries.extend(new.iter().cloned());
                }
                (Json::Object(entries), Json::Object(new)) => entries.extend(new.clone()),
                (field @ Json::Null, _) | (field @ Json::String(_), Json::String(_)) => {
                    field.clone_from(new);
                }
                _ => return None,
            }
        }
        Some(Json::Object(existing))
    }
}

/// Replaces a file in one step with one that only the user can read.
pub(super) fn write_private(path: &Path, text: &str) -> io::Result<()> {
    create_folder(path)?;
    user_files::replace(path, text.as_bytes(), Content::Secret)
}

fn create_folder(file: &Path) -> io::Result<()> {
    let folder = file
        .parent()
        .filter(|folder| !folder.is_empty())
        .unwrap_or(Path::new("."));
    DirBuilder::new().recursive(true).mode(0o700).create(folder)
}

/// The file `NAME.lock`, which kubectl also creates while it changes a kubeconfig.
struct Lock(PathBuf);

impl Lock {
    fn take(file: &Path) -> io::Result<Self> {
        let path = file.with_added_extension("lock");
        for _ in 0..LOCK_ATTEMPTS {
            match File::create_new(&path) {
                Err(error) if error.kind() == ErrorKind::AlreadyExists => {
                    std::thread::sleep(LOCK_PAUSE);
                }
                created => return created.map(|_| Self(path)),
            }
        }
        Err(io::Error::other(format!(
            "Another program is changing it. If none runs, delete `{}`",
            path.display()
        )))
    }
}

impl Drop for Lock {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.0);
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    fn kubeconfig(name: &str, token: &str) -> Json {
        json!({
            "apiVersion": "v1", "kind": "Config", "current-context": name,
            "users": [{ "name": name, "user": { "token": token } }], "contexts": [{ "name": name, "context": { "user": name } }],
        })
    }

    fn read(path: &Path) -> Json {
        serde_saphyr::from_str(&fs::read_to_string(path).unwrap()).unwrap()
    }

    #[test]
    fn replaces_only_entries_with_the_same_name() {
        let folder = tempfile::tempdir().unwrap();
        let link = folder.path().join("config");
        let file = folder.path().join("managed");
        fs::write(
            &file,
            "kind: Config\nusers:\n- {name: 'on', user: {token: '0123'}}\ncontexts: null\n\
             preferences: {a: b}\n",
        )
        .unwrap();
        std::os::unix::fs::symlink(&file, &link).unwrap();
        for (name, token, others) in [("a", "old", 0), ("b", "other", 1), ("a", "new", 1)] {
            assert_eq!(
                merge(&link, Format::Kubeconfig, &kubeconfig(name, token)).unwrap(),
                others
            );
        }
        let user = |name, token| json!({ "name": name, "user": { "token": token } });
        let merged = read(&file);
        assert_eq!(
            merged["users"],
            json!([user("on", "0123"), user("b", "other"), user("a", "new")])
        );
        assert_eq!(
            (&merged["current-context"], &merged["preferences"]),
            (&json!("a"), &json!({ "a": "b" }))
        );
        assert!(link.is_symlink() && !folder.path().join("config.lock").exists());
        assert_eq!(file.metadata().unwrap().permissions().mode() & 0o777, 0o600);
    }

    #[test]
    fn removes_only_the_contexts_of_one_cluster() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("config");
        assert_eq!(remove_contexts(&path, "a").unwrap(), [""; 0]);
        assert!(!path.exists());
        let text = "# mine
current-context: admin@a
clusters: [{name: a}, {name: b}]
users: [{name: admin@a}, {name: shared}]
contexts:
- {name: admin@a, context: {cluster: a, user: admin@a}}
- {name: oidc@a, context: {cluster: a, user: shared}}
- {name: other@a, context: {cluster: b, user: shared}}
";
        fs::write(&path, text).unwrap();
        assert_eq!(remove_contexts(&path, "b").unwrap(), [""; 0]);
        assert_eq!(fs::read_to_string(&path).unwrap(), text);
        assert_eq!(remove_contexts(&path, "a").unwrap(), ["admin@a", "oidc@a"]);
        let context = json!({ "name": "other@a", "context": { "cluster": "b", "user": "shared" } });
        let rest = json!({
            "current-context": "", "clusters": [{ "name": "b" }], "users": [{ "name": "shared" }], "contexts": [context],
        });
        assert_eq!(read(&path), rest);
    }

    #[test]
    fn reads_what_kubectl_reads_and_keeps_comments() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("config");
        let text = "\u{feff}# mine\r\ncontexts: [{name: b}] # work\r\n---\r\n";
        let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        fs::write(&path, utf16).unwrap();
        assert_eq!(
            merge(&path, Format::Kubeconfig, &kubeconfig("a", "new")).unwrap(),
            1
        );
        assert!(
            fs::read_to_string(&path)
                .unwrap()
                .starts_with("# mine\n# work\n")
        );
    }

    #[test]
    fn keeps_each_value_on_one_line() {
        let data = "A".repeat(900);
        let hint = "two\nlines: # 1";
        let text = to_yaml(&json!({ "data": data, "hint": hint })).unwrap();
        assert!(
            text.starts_with(&format!("data: {data}\n")) && text.lines().count() == 2,
            "{}",
            *text
        );
        assert_eq!(parse(&text).unwrap()["hint"], hint);
    }

    #[test]
    fn concurrent_merges_lose_nothing() {
        let folder = tempfile::tempdir().unwrap();
        let path = &folder.path().join("new/config");
        std::thread::scope(|scope| {
            for name in ["a", "b", "c", "d"] {
                let config = json!({ "context": name, "contexts": { name: {} } });
                scope.spawn(move || merge(path, Format::Talosconfig, &config).unwrap());
            }
        });
        assert_eq!(read(path)["contexts"].as_object().unwrap().len(), 4);
    }

    #[test]
    fn leaves_other_files_alone() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("config");
        let talosconfig = "context: a\ncontexts: {a: {key: hunter2}}";
        for text in [
            "users: [hunter2",
            "hunter2",
            "- hunter2",
            "users: []\n---\nusers: [hunter2]",
            "users: []\nusers: [hunter2]",
            "password: hunter2",
            "apiVersion: v1\nkind: Secret",
            talosconfig,
        ] {
            fs::write(&path, text).unwrap();
            let error = merge(&path, Format::Kubeconfig, &kubeconfig("a", "new")).unwrap_err();
            assert!(
                error.summary().ends_with("is not a valid kubeconfig")
                    && !error.detail_text().contains("hunter2"),
                "{text}"
            );
            assert_eq!(fs::read_to_string(&path).unwrap(), text);
        }
        assert!(merge(folder.path(), Format::Kubeconfig, &kubeconfig("a", "new")).is_err());
    }
}
