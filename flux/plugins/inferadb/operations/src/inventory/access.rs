//! The option `--kubeconfig`: which context of which file belongs to a cluster.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use clap::Args;
use inferadb_terminal::error::{Error, Result};
use kube::config::{Kubeconfig, KubeconfigError, NamedContext};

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
                .next("Make it the current context, and pass `--kubeconfig CLUSTER=FILE`."));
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

/// Prefers stored credentials, because a program that renews them needs the cloud.
fn find_context(kubeconfig: &Kubeconfig, cluster: &str) -> Option<String> {
    let runs_program = |context: &NamedContext| {
        let name = context
            .context
            .as_ref()
            .and_then(|context| context.user.as_ref());
        let user = kubeconfig
            .auth_infos
            .iter()
            .find(|user| Some(&user.name) == name);
        user.and_then(|user| user.auth_info.as_ref())
            .is_some_and(|user| user.exec.is_some())
    };
    kubeconfig
        .contexts
        .iter()
        .filter(|context| context.name.rsplit('@').next() == Some(cluster))
        .min_by_key(|context| {
            (
                runs_program(context),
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
