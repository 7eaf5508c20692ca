//! The cluster that the benchmarks upgrade.

use sandbox::cli_config::ADDRESS;
use test_support::versions::PREVIOUS_KUBERNETES;

pub(crate) const CONTROL_PLANE_NODES: usize = 3;
pub(crate) const MAX_UNAVAILABLE: usize = 5;

pub(crate) fn configuration(
    cloud: &str,
    cidr_block: &str,
    workers: usize,
    talos_version: &str,
) -> String {
    format!(
        r#"
terraform {{
  required_providers {{
    inferadb = {{ source = "{ADDRESS}" }}
  }}
}}

provider "inferadb" {{
  environment = "test"
}}

resource "inferadb_region" "nyc1" {{
  name          = "nyc1"
  provider_type = "{cloud}"
  cidr_block    = "{cidr_block}"
}}

resource "inferadb_cluster" "demo" {{
  name               = "demo"
  region_id          = inferadb_region.nyc1.id
  talos_version      = "{talos_version}"
  kubernetes_version = "{PREVIOUS_KUBERNETES}"
  pod_cidr           = "10.240.0.0/14"

  kubernetes_api_allowed_cidrs = ["0.0.0.0/0"]
  talos_api_allowed_cidrs      = ["0.0.0.0/0"]

  control_plane {{
    count        = {CONTROL_PLANE_NODES}
    machine_type = "medium"
  }}

  worker_pool {{
    name            = "general"
    count           = {workers}
    machine_type    = "large"
    max_unavailable = {MAX_UNAVAILABLE}
  }}
}}
"#
    )
}
