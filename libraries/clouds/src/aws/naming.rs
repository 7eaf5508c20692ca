//! Names that the plan already knows.

use crate::Scope;

/// Returns the name that consoles show for a region's objects.
pub fn region_name(scope: &Scope) -> String {
    format!("{}-{}", scope.environment, scope.region)
}

/// Returns the name that consoles show for a cluster's objects. Kubernetes' controllers know the
/// cluster by it.
pub fn cluster_name(scope: &Scope, cluster: &str) -> String {
    format!("{}-{cluster}", region_name(scope))
}
