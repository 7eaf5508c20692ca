//! Client credentials that a control-plane node issues: kubeconfig and talosconfig.

use std::io::Write;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use flate2::Compression;
use flate2::write::GzEncoder;
use proto::talos::common::Data;
use proto::talos::machine as wire;
use rcgen::ExtendedKeyUsagePurpose;
use tonic::Status;

use super::Call;
use super::grpc::Reply;
use crate::nodes::config::{Authority, MachineConfig};
use crate::nodes::pki::{self, Issued, PkiError, Subject};

fn config(call: &Call) -> Result<MachineConfig, Status> {
    call.read(|node| node.config.clone())?
        .ok_or_else(|| Status::unavailable("the node has no active config"))
}

fn issue(
    authority: Option<&Authority>,
    common_name: Option<&str>,
    organizations: &[String],
    lifetime: time::Duration,
) -> Result<Issued, Status> {
    let usage = ExtendedKeyUsagePurpose::ClientAuth;
    let subject = Subject {
        common_name,
        organizations,
        names: &[],
        addresses: &[],
        usage,
        lifetime,
    };
    authority
        .ok_or(PkiError::Authority)
        .and_then(|authority| pki::issue(authority, &subject))
        .map_err(|error| Status::internal(error.to_string()))
}

/// Answers `Kubeconfig` with a gzipped tar archive of one file.
pub(super) fn kubeconfig(call: &Call) -> Result<Reply, Status> {
    let config = config(call)?;
    let authority = config.kubernetes_authority();
    let admin = issue(
        authority.as_ref(),
        Some("admin"),
        &["system:masters".to_owned()],
        time::Duration::days(365),
    )?;
    let name = config.cluster_name();
    let text = format!(
        "apiVersion: v1\nkind: Config\nclusters:\n- name: {name}\n  cluster:\n    server: {}\n    certificate-authority-data: {}\nusers:\n\
         - name: admin@{name}\n  user:\n    client-certificate-data: {}\n    client-key-data: {}\ncontexts:\n- context:\n    cluster: \
         {name}\n    namespace: default\n    user: admin@{name}\n  name: admin@{name}\ncurrent-context: admin@{name}\n",
        config.endpoint().unwrap_or_default(),
        STANDARD.encode(authority.map_or_default(|authority| authority.certificate)),
        STANDARD.encode(admin.certificate_pem()),
        STANDARD.encode(admin.key_pem()),
    );
    let archive = tar_gz("kubeconfig", text.as_bytes())
        .map_err(|error| Status::internal(error.to_string()))?;
    Ok(Reply::all(
        &[Data {
            metadata: None,
            bytes: archive,
        }],
        None,
    ))
}

fn tar_gz(name: &str, content: &[u8]) -> std::io::Result<Vec<u8>> {
    const BLOCK: usize = 512;
    let mut header = [0_u8; BLOCK];
    let mut put =
        |at: usize, text: &str| header[at..at + text.len()].copy_from_slice(text.as_bytes());
    put(0, name);
    put(100, "0000600\0");
    put(108, "0000000\0");
    put(116, "0000000\0");
    put(124, &format!("{:011o}\0", content.len()));
    put(136, "00000000000\0");
    // The checksum counts its own field as spaces.
    put(148, "        ");
    put(156, "0");
    put(257, "ustar\x0000");
    let checksum: u32 = header.iter().map(|byte| u32::from(*byte)).sum();
    header[148..156].copy_from_slice(format!("{checksum:06o}\0 ").as_bytes());
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(&header)?;
    encoder.write_all(content)?;
    encoder.write_all(&vec![
        0;
        (BLOCK - content.len() % BLOCK) % BLOCK + 2 * BLOCK
    ])?;
    encoder.finish()
}

/// Answers `GenerateClientConfiguration`. Accepts any roles and any positive lifetime, like Talos.
pub(super) fn talosconfig(call: &Call) -> Result<Reply, Status> {
    let request: wire::GenerateClientConfigurationRequest = call.decode()?;
    let config = config(call)?;
    if !config.is_control_plane() {
        return Err(Status::failed_precondition(
            "client configuration (talosconfig) can't be generated on worker nodes",
        ));
    }
    let lifetime = request.crt_ttl.unwrap_or_default();
    if lifetime.seconds < 0 || (lifetime.seconds == 0 && lifetime.nanos <= 0) {
        return Err(Status::invalid_argument("crt_ttl should be positive"));
    }
    let authority = config.talos_authority();
    let issued = issue(
        authority.as_ref(),
        None,
        &request.roles,
        time::Duration::seconds(lifetime.seconds),
    )?;
    let ca = authority.map_or_default(|authority| authority.certificate);
    let cluster = config.cluster_name();
    let context = match request.roles.as_slice() {
        [role] if role.trim_start_matches("os:") != "admin" => {
            format!("{}@{cluster}", role.trim_start_matches("os:"))
        }
        _ => cluster,
    };
    let talosconfig = format!(
        "context: {context}\ncontexts:\n    {context}:\n        endpoints:\n            - {address}\n        ca: {}\n        crt: {}\n        key: {}\n",
        STANDARD.encode(&ca),
        STANDARD.encode(issued.certificate_pem()),
        STANDARD.encode(issued.key_pem()),
        address = call.read(super::super::state::Node::address)?,
    );
    let message = wire::GenerateClientConfiguration {
        metadata: None,
        ca: ca.into_bytes(),
        crt: issued.certificate_pem().into_bytes(),
        key: issued.key_pem().into_bytes(),
        talosconfig: talosconfig.into_bytes(),
    };
    Ok(Reply::message(&wire::GenerateClientConfigurationResponse {
        messages: vec![message],
    }))
}
