//! The credentials and the health of a cluster. The values come from the plugin's options, so they
//! get the same checks as those of the commands for people.

use std::time::Duration;

use provider_requests::cluster::{ClusterRequest, Login};
use provider_requests::{Reply, Request as _};
use tf_provider::{Diagnostic, Diagnostics};

use super::invalid;
use crate::cli::credentials::{self, Context};
use crate::cluster::{ExistingCluster, check_health, inspect};
use crate::credentials::{check_role, parse_ttl};
use crate::ids::MemberId;
use crate::provider_data::ProviderData;

pub(super) async fn answer(
    provider: &ProviderData,
    id: &str,
    request: &ClusterRequest,
) -> Result<Reply, Diagnostics> {
    let member_id = MemberId::parse(id).map_err(invalid)?;
    let id = &member_id.to_string();
    Ok(match request {
        ClusterRequest::IssueKubeconfig(it) => {
            let admin = Login::Certificate {
                user: None,
                groups: Vec::new(),
            };
            let context = Context::kubernetes(provider, id, ttl(it.ttl)?, &admin).await?;
            it.reply(context.to_yaml()?.into())
        }
        ClusterRequest::MergeKubeconfig(it) => {
            check_login(&it.login)?;
            let context = Context::kubernetes(provider, id, ttl(it.ttl)?, &it.login).await?;
            it.reply(context.merge_into(&it.file).await?)
        }
        ClusterRequest::MergeTalosconfig(it) => {
            for role in &it.roles {
                check_role(role).map_err(invalid)?;
            }
            let context = Context::talos(provider, id, ttl(it.ttl)?, &it.roles).await?;
            it.reply(context.merge_into(&it.file).await?)
        }
        ClusterRequest::Inspect(it) => {
            let cluster = ExistingCluster::read(provider, member_id, "`CLUSTER_ID`").await?;
            it.reply(Box::pin(inspect(&cluster, it.lines)).await)
        }
        ClusterRequest::CheckHealth(it) => {
            let cluster = ExistingCluster::read(provider, member_id, "`CLUSTER_ID`").await?;
            it.reply(check_health(&cluster).await?)
        }
    })
}

fn ttl(duration: Duration) -> Result<time::Duration, Diagnostic> {
    parse_ttl(&format!("{}s", duration.as_secs())).map_err(invalid)
}

fn check_login(login: &Login) -> Result<(), Diagnostic> {
    let Login::Certificate { user, groups } = login else {
        return Ok(());
    };
    if let Some(user) = user {
        credentials::user(user).map_err(|error| invalid(format!("`--user {user}`: {error}.")))?;
    }
    if groups.iter().any(String::is_empty) {
        return Err(invalid("`--group` is empty. Pass the name of a group."));
    }
    Ok(())
}
