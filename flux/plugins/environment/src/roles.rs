//! Reads and changes `environments/NAME.roles.yaml`, the only source of the regions' roles.
//!
//! A failover reads nothing else but each cluster's `cluster.yaml`. So neither an outage nor a typo
//! can block it, and it deploys nothing that awaits `apply`.

use std::path::Path;

use inferadb_fleet::repository::tree::Tree;

use crate::cluster_file::ClusterFile;
use crate::deployed::{self, Roles, invalid, roles_file};
use crate::environment::Environment;
use crate::error::{EnvironmentError, Result};
use crate::flux::{role_file, role_values};
use crate::generated_file::{GeneratedFile, header, source_of};
use crate::migration;
use crate::names::{CLUSTER_SETTINGS, ROLE_SETTINGS};

impl Environment {
    /// Returns the active region of an environment, whatever its file says.
    pub fn active_region_of(root: &Path, name: &str) -> Result<String> {
        let file = roles_file(name);
        let text = user_files::read(&root.join(&file));
        let text = text.map_err(|error| invalid(&file, &error.to_string()))?;
        Ok(deployed::parse::<Roles>(&file, &text)?.active_region)
    }

    /// Returns the files that make a region the active one, and all others standbys.
    pub fn with_active_region(root: &Path, name: &str, region: &str) -> Result<Vec<GeneratedFile>> {
        let tree = Tree::from_folder(root)?;
        let clusters = clusters_of(&tree, name)?;
        let Some((_, active)) = clusters.iter().find(|(_, it)| it.region == region) else {
            return Err(EnvironmentError::Usage(format!(
                "`{region}` has no cluster in `flux/clusters`. Restore its folder."
            )));
        };
        let file = roles_file(name);
        let text = tree.text(&file).unwrap_or_default();
        // A failover replaces invalid roles, but not those of a later release.
        let stored = deployed::parse_any_format(&file, &text).unwrap_or_default();
        migration::refuse_newer(&file, &stored)?;
        let roles = match deployed::parse::<Roles>(&file, &text).ok() {
            // A region that is already active can have newer images, which it has not verified.
            Some(current) if current.active_region == region => current,
            current => Roles {
                format: current.and_then(|roles| roles.format),
                active_region: region.to_owned(),
                held_images: active.verified_images().to_vec(),
            },
        };
        let mut files = vec![GeneratedFile::new(&tree, file, roles.text())];
        for (folder, cluster) in &clusters {
            let values = role_values(cluster, &roles, active.dns_address);
            let earlier = migration::Cluster {
                environment: &cluster.environment,
                format: cluster.format,
                has_both_roles: cluster.has_both_roles(),
            };
            files.extend(
                migration::with_role(&tree, folder, earlier, &values).unwrap_or_else(|| {
                    let text = header(name) + &role_file(cluster, &values);
                    vec![GeneratedFile::new(
                        &tree,
                        format!("{folder}/{ROLE_SETTINGS}"),
                        text,
                    )]
                }),
            );
        }
        Ok(files)
    }
}

/// Returns the clusters of an environment, each with its folder.
fn clusters_of<'t>(tree: &'t Tree, name: &str) -> Result<Vec<(&'t str, ClusterFile)>> {
    let mut clusters = Vec::new();
    for path in tree.files_below("flux/clusters") {
        let text = || tree.text(path).unwrap_or_default();
        let (folder, cluster) = match path.rsplit_once('/') {
            Some((folder, ClusterFile::NAME)) => {
                (folder, ClusterFile::parse(path, &text()).map(Some))
            }
            Some((folder, CLUSTER_SETTINGS))
                if !tree.has_file(&format!("{folder}/{}", ClusterFile::NAME)) =>
            {
                (folder, ClusterFile::derive(tree, folder))
            }
            _ => continue,
        };
        match cluster {
            Ok(Some(cluster)) if cluster.environment == name => clusters.push((folder, cluster)),
            Err(error) if source_of(&text()) == Some(name) => return Err(error),
            // The file of another environment must not block a failover.
            Ok(_) | Err(_) => {}
        }
    }
    Ok(clusters)
}
