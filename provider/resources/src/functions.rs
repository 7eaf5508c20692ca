//! The provider's functions: what modules would otherwise copy from it.

use talos::version::TalosVersion;
use tf_provider::{Arguments, Diagnostic, Function, Object, Value, path};

use crate::cilium;
use crate::ids::{MemberId, RegionId};

/// Splits the ID of a region, cluster or backup store into its parts.
///
/// Returns an object with `environment`, `provider_type`, `provider_region`, `region_name`,
/// `region_id` and `name`. For a region, `name` equals `region_name`. An alias such as `nyc1`
/// becomes the cloud's name of the region.
#[derive(Arguments)]
pub(crate) struct ParseId {
    /// `id` of an `inferadb_region`, `inferadb_cluster` or `inferadb_fdb_backup`.
    id: String,
}

#[derive(Object, Clone, Debug, PartialEq)]
pub(crate) struct IdParts {
    environment: Value<String>,
    provider_type: Value<String>,
    provider_region: Value<String>,
    region_name: Value<String>,
    region_id: Value<String>,
    name: Value<String>,
}

impl Function for ParseId {
    const NAME: &'static str = "parse_id";
    type Output = IdParts;

    fn call(self) -> Result<IdParts, Diagnostic> {
        let id = if self.id.split('/').count() > 4 {
            MemberId::parse(&self.id)
        } else {
            self.id.parse().map(|region: RegionId| MemberId {
                name: region.name.clone(),
                region,
            })
        };
        let MemberId { region, name } = id.map_err(|error| invalid("id", &error))?;
        Ok(IdParts {
            region_id: region.to_string().into(),
            environment: region.environment.into(),
            provider_type: region.cloud_region.provider_type.as_str().into(),
            provider_region: region.cloud_region.provider_region.into(),
            region_name: region.name.into(),
            name: name.into(),
        })
    }
}

/// Returns the name of a pool's managed instance group on Google Cloud.
///
/// A spot or autoscaling pool has one group in each of its zones. The cluster autoscaler needs
/// their names. On AWS, it finds the groups by their tags instead.
#[derive(Arguments)]
pub(crate) struct GroupName {
    /// `id` of an `inferadb_cluster` on Google Cloud.
    cluster_id: String,
    /// Name of the worker pool.
    pool: String,
    /// Zone, such as `us-east4-a`. Null gives the prefix that the groups of all zones share.
    zone: Option<String>,
}

impl Function for GroupName {
    const NAME: &'static str = "group_name";
    type Output = String;

    fn call(self) -> Result<String, Diagnostic> {
        let MemberId { region, name } =
            MemberId::parse(&self.cluster_id).map_err(|error| invalid("cluster_id", &error))?;
        let cloud_region = &region.cloud_region;
        let Some(group_name) = cloud_region.descriptor().group_name else {
            return Err(invalid(
                "cluster_id",
                &"Use the ID of a cluster on Google Cloud.",
            ));
        };
        let prefix = format!("{}-", cloud_region.provider_region);
        let letter = match self.zone.as_deref().map(|zone| zone.strip_prefix(&prefix)) {
            None => "",
            Some(Some(letter)) if !letter.is_empty() => letter,
            Some(_) => {
                let advice = format!("Use a zone of the cluster's region, such as `{prefix}b`.");
                return Err(invalid("zone", &advice));
            }
        };
        Ok(group_name(&region.scope(), &name, &self.pool, letter))
    }
}

/// Returns the machine config patches that replace Flannel and kube-proxy with Cilium.
///
/// Add them to `config_patches` of `control_plane` when you create the cluster. They install the
/// version of Cilium that this release of the provider was tested with. A later release updates
/// Cilium, unless Flux or Helm manages it. Only this provider understands the first patch, which
/// stands for Cilium's manifest.
#[derive(Arguments)]
pub(crate) struct CiliumPatches {
    /// Talos version that the cluster was created with, such as `v1.14.1`. Keep it when you upgrade
    /// Talos.
    config_contract: String,
}

macro_rules! patch {
    ($path:literal) => {
        include_str!(concat!("../../../terraform/talos/patches/", $path))
    };
}

impl Function for CiliumPatches {
    const NAME: &'static str = "cilium_patches";
    type Output = Vec<Value<String>>;

    fn call(self) -> Result<Self::Output, Diagnostic> {
        let contract = TalosVersion::parse(&self.config_contract)
            .map_err(|error| invalid("config_contract", &error))?;
        let no_flannel = if contract.minor() >= 14 {
            patch!("since-v1.14/common/no-flannel.yaml")
        } else {
            patch!("until-v1.13/common/no-flannel.yaml")
        };
        Ok(vec![cilium::reference().into(), no_flannel.into()])
    }
}

fn invalid(parameter: &str, problem: &dyn ToString) -> Diagnostic {
    Diagnostic::error(format!("Invalid `{parameter}`"))
        .detail(problem.to_string())
        .at(path!(parameter))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_the_ids_of_regions_and_their_members() {
        let parse = |id: &str| ParseId { id: id.to_owned() }.call();
        let region = parse("qa/aws/nyc1/east").unwrap();
        assert_eq!(region.region_id, "qa/aws/us-east-1/east".into());
        assert_eq!(region.name, "east".into());
        let name = "blue".into();
        assert_eq!(
            parse("qa/aws/us-east-1/east/blue"),
            Ok(IdParts { name, ..region })
        );
        for invalid in [
            "",
            "qa/aws/east",
            "qa/azure/a/b",
            "qa/aws/nyc1/east/blue/more",
        ] {
            assert_eq!(
                parse(invalid).unwrap_err().path(),
                &path!("id"),
                "{invalid}"
            );
        }
    }

    #[test]
    fn names_the_groups_of_a_pool() {
        let name = |cluster_id: &str, zone: Option<&str>| {
            let call = GroupName {
                cluster_id: cluster_id.to_owned(),
                pool: "spot".to_owned(),
                zone: zone.map(str::to_owned),
            };
            call.call()
                .unwrap_or_else(|error| error.summary().to_owned())
        };
        let cluster = "qa/gcp/us-east4/nyc1/blue";
        assert_eq!(name(cluster, Some("us-east4-a")), "qa-nyc1-blue-spot--a");
        assert_eq!(name(cluster, None), "qa-nyc1-blue-spot--");
        assert_eq!(name(cluster, Some("us-west1-a")), "Invalid `zone`");
        assert_eq!(name("qa/aws/nyc1/nyc1/blue", None), "Invalid `cluster_id`");
    }

    #[test]
    fn the_patches_for_cilium_fit_the_contract() {
        for (contract, setting) in [
            ("v1.13.2", "name: none"),
            ("1.14.0", "KubeFlannelCNIConfig"),
        ] {
            let config_contract = contract.to_owned();
            let patches = CiliumPatches { config_contract }.call().unwrap();
            assert!(patches[1].as_str().unwrap().contains(setting), "{contract}");
        }
    }
}
