//! The endpoints of a cluster: the URLs of its Kubernetes API, and the address of its Talos API.

use clouds::ClusterState;
use tf_provider::Value;

use crate::cluster::model::ClusterModel;
use crate::ownership::UNFINISHED;

/// Returns the URL of the Kubernetes API. The default port is 6443.
pub(crate) fn endpoint(address: &str) -> String {
    if address.contains(':') {
        format!("https://{address}")
    } else {
        format!("https://{address}:6443")
    }
}

/// Returns the host of an endpoint. An IPv6 address has no brackets.
pub(crate) fn host(endpoint: &str) -> &str {
    let address = endpoint.trim_start_matches("https://");
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
    host.trim_start_matches('[').trim_end_matches(']')
}

/// Returns the attribute `endpoint`.
pub(crate) fn client_endpoint(model: &ClusterModel) -> Value<String> {
    match model.api_hostname.as_ref() {
        Value::Null => model.load_balancer_endpoint.clone(),
        name => name.and_then(|name| endpoint(name).into()),
    }
}

/// Sets the endpoints in the state, and what else the machine configs need to know of the cloud.
pub(crate) fn set_endpoints(model: &mut ClusterModel, cluster: &ClusterState) {
    if cluster.api_address.is_empty() {
        return;
    }
    let public = endpoint(&cluster.api_address);
    model.talos_endpoint = cluster
        .talos_api_address
        .as_deref()
        .unwrap_or(host(&public))
        .into();
    model.internal_endpoint = cluster.internal_api_address.as_deref().map(endpoint).into();
    model.node_cidr = cluster.node_cidr.map(|cidr| cidr.to_string()).into();
    let host_memory_mib = cluster.host_memory_mib;
    model.host_memory_mib = host_memory_mib.and_then(|it| it.try_into().ok()).into();
    // The original endpoint is kept for the tokens of pods. An unfinished cluster has no such
    // tokens, so it takes the current one.
    if !model.original_endpoint.is_known() || model.status.as_str() == Some(UNFINISHED) {
        model.original_endpoint = model.internal_endpoint.as_str().unwrap_or(&public).into();
    }
    model.load_balancer_endpoint = public.into();
    model.endpoint = client_endpoint(model);
    if model.public_endpoint.is_unknown() {
        model.public_endpoint = cluster.public_api.into();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn endpoints_have_a_port_and_hosts_no_brackets() {
        assert_eq!(endpoint("api.example.com"), "https://api.example.com:6443");
        assert_eq!(
            endpoint("[2001:db8::7]:20001"),
            "https://[2001:db8::7]:20001"
        );
        assert_eq!(host("https://api.example.com:6443"), "api.example.com");
        assert_eq!(host("https://[2001:db8::7]:20001"), "2001:db8::7");
    }
}
