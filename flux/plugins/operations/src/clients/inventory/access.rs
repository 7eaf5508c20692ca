//! The option `--kubeconfig`: which context of which file belongs to a cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use clap::Args;
use inferadb_terminal::error::{Error, Result};
use kube::config::{AuthInfo, Kubeconfig, KubeconfigError, NamedContext};
use time::OffsetDateTime;

use crate::clients::certificates;

/// The option `--kubeconfig`.
#[derive(Args, Clone, Debug, Default)]
pub struct AccessArgs {
    /// Kubeconfig to use instead of a cloud login, with contexts named `CLUSTER` or `USER@CLUSTER`.
    /// `CLUSTER=FILE` also accepts the current context. Can be repeated
    #[arg(long, value_name = "FILE")]
    kubeconfig: Vec<String>,
}

/// A context of a kubeconfig.
#[derive(Clone, Debug)]
pub struct KubeconfigContext {
    pub(crate) file: PathBuf,
    pub(crate) name: String,
}

impl KubeconfigContext {
    /// Reads the file, which the user can replace while a command runs.
    pub(crate) fn read(&self) -> Result<Kubeconfig> {
        read(&self.file)
    }
}

impl AccessArgs {
    /// Returns the contexts that can lead to a cluster of an environment, or else the current ones.
    /// Without `--kubeconfig`, they are in the files that kubectl reads.
    pub(crate) fn candidates(&self, environment: Option<&str>) -> Result<Vec<KubeconfigContext>> {
        let mut files = Vec::new();
        for argument in &self.kubeconfig {
            let named = argument.split_once('=');
            let named = named.filter(|_| !Path::new(argument).exists());
            let file = PathBuf::from(named.map_or(argument.as_str(), |(_, file)| file));
            files.push((read(&file)?, file, named.is_some()));
        }
        if files.is_empty() {
            let readable = |file: PathBuf| Some((read(&file).ok()?, file, false));
            files.extend(kubectl_files().into_iter().filter_map(readable));
        }
        let mut contexts = Vec::new();
        for (kubeconfig, file, is_named) in files {
            let prefix = environment.map(|name| format!("{name}-"));
            let clusters = kubeconfig.contexts.iter();
            let clusters = clusters
                .filter_map(|context| context.name.rsplit('@').next())
                .filter(|name| prefix.as_ref().is_some_and(|it| name.starts_with(it)));
            let mut names: BTreeSet<String> = clusters
                .filter_map(|cluster| find_context(&kubeconfig, cluster))
                .collect();
            if names.is_empty() && (is_named || environment.is_none()) {
                names.extend(kubeconfig.current_context);
            }
            contexts.extend(names.into_iter().map(|name| KubeconfigContext {
                file: file.clone(),
                name,
            }));
        }
        Ok(contexts)
    }

    /// Returns the contexts by cluster. As for kubectl, the first file wins.
    pub(super) fn contexts(
        &self,
        clusters: &[&str],
    ) -> Result<BTreeMap<String, KubeconfigContext>> {
        let mut contexts = BTreeMap::new();
        for argument in &self.kubeconfig {
            let named = argument
                .split_once('=')
                .filter(|(cluster, _)| clusters.contains(cluster));
            let file = Path::new(named.map_or(argument.as_str(), |(_, file)| file));
            let kubeconfig = read(file)?;
            let context_of = |cluster: &str| match named {
                None => find_context(&kubeconfig, cluster),
                Some((only, _)) if only == cluster => find_context(&kubeconfig, cluster)
                    .or_else(|| kubeconfig.current_context.clone()),
                Some(_) => None,
            };
            let matches: Vec<(&str, String)> = clusters
                .iter()
                .filter_map(|cluster| Some((*cluster, context_of(cluster)?)))
                .collect();
            if matches.is_empty() {
                return Err(Error::new(format!(
                    "no context of `{}` has the name of a cluster",
                    file.display()
                ))
                .next("Switch to the cluster's context, and pass `--kubeconfig CLUSTER=FILE`."));
            }
            for (cluster, name) in matches {
                let file = file.to_owned();
                contexts
                    .entry(cluster.to_owned())
                    .or_insert(KubeconfigContext { file, name });
            }
        }
        Ok(contexts)
    }
}

/// Returns the files that kubectl reads. The first one wins.
pub(crate) fn kubectl_files() -> Vec<PathBuf> {
    let list = std::env::var_os("KUBECONFIG").unwrap_or_default();
    let mut files: Vec<PathBuf> = std::env::split_paths(&list).collect();
    files.retain(|file| !file.is_empty());
    if files.is_empty() {
        files.extend(std::env::home_dir().map(|home| home.join(".kube/config")));
    }
    files
}

/// Whether a context for a cluster will still work at a time, without a login to the cloud. It
/// looks at the context from `--kubeconfig`, and at the files that kubectl reads.
pub(crate) fn has_spare_access(
    cluster: &str,
    given: Option<&KubeconfigContext>,
    time: OffsetDateTime,
) -> bool {
    if let Some(context) = given {
        return context.read().is_ok_and(|file| {
            let mut named = file.contexts.iter().filter(|it| it.name == context.name);
            named.any(|it| works_without_cloud(&file, it, time))
        });
    }
    Kubeconfig::read().is_ok_and(|file| {
        contexts_of(&file, cluster).any(|it| works_without_cloud(&file, it, time))
    })
}

fn contexts_of<'a>(
    kubeconfig: &'a Kubeconfig,
    cluster: &'a str,
) -> impl Iterator<Item = &'a NamedContext> {
    let is_named = move |it: &&NamedContext| it.name.rsplit('@').next() == Some(cluster);
    kubeconfig.contexts.iter().filter(is_named)
}

fn user_of<'a>(kubeconfig: &'a Kubeconfig, context: &NamedContext) -> Option<&'a AuthInfo> {
    let name = context.context.as_ref()?.user.as_ref()?;
    let mut users = kubeconfig.auth_infos.iter();
    users.find(|user| user.name == *name)?.auth_info.as_ref()
}

fn works_without_cloud(
    kubeconfig: &Kubeconfig,
    context: &NamedContext,
    time: OffsetDateTime,
) -> bool {
    let Some(user) = user_of(kubeconfig, context) else {
        return false;
    };
    if let Some(program) = &user.exec {
        return program.args.iter().flatten().any(|it| it == "oidc-login");
    }
    let Some(certificate) = &user.client_certificate_data else {
        return user.token.is_some();
    };
    let chain = certificates::from_pem(&STANDARD.decode(certificate).unwrap_or_default());
    chain.first().and_then(|it| certificates::expiry(it)) > Some(time)
}

/// Prefers stored credentials that have not expired, because a program that renews them needs
/// the cloud.
fn find_context(kubeconfig: &Kubeconfig, cluster: &str) -> Option<String> {
    let now = OffsetDateTime::now_utc();
    contexts_of(kubeconfig, cluster)
        .min_by_key(|context| {
            (
                !works_without_cloud(kubeconfig, context, now),
                user_of(kubeconfig, context).is_some_and(|user| user.exec.is_some()),
                kubeconfig.current_context.as_ref() != Some(&context.name),
            )
        })
        .map(|context| context.name.clone())
}

fn read(file: &Path) -> Result<Kubeconfig> {
    Kubeconfig::read_from(file).map_err(|error| {
        match error {
            KubeconfigError::ReadConfig(cause, _) => Error::file("read", file, cause),
            // The parser's message would quote the key.
            _ => Error::file("read", file, "it is not a kubeconfig"),
        }
        .next("Correct `--kubeconfig`.")
    })
}
