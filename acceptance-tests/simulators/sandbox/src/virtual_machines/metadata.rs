//! DigitalOcean's metadata service, as far as Talos reads it (`platform/digitalocean` of Talos).

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::io;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;
use http::{Request, Response, StatusCode};
use http_body_util::Full;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use sandbox_core::instance_host::Instance;
use serde_json::json;
use tokio::net::TcpListener;
use tokio_util::sync::{CancellationToken, DropGuard};

use super::network::{GATEWAY, METADATA, NAME_SERVER, PUBLIC, VPC};

/// The instances by their public address.
type Instances = Arc<Mutex<BTreeMap<IpAddr, Instance>>>;

/// The running service. Stops when dropped.
pub(super) struct Metadata {
    instances: Instances,
    _stop: DropGuard,
}

impl Metadata {
    pub(super) async fn start() -> io::Result<Self> {
        let listener = TcpListener::bind((METADATA, 80)).await?;
        let instances = Instances::default();
        let stop = CancellationToken::new();
        let server = serve(listener, Arc::clone(&instances));
        tokio::spawn(stop.clone().run_until_cancelled_owned(server));
        Ok(Self {
            instances,
            _stop: stop.drop_guard(),
        })
    }

    pub(super) fn add(&self, instance: &Instance) {
        let entry = instance.public_ip.map(|ip| (ip.into(), instance.clone()));
        let instances = self.instances.lock();
        instances
            .unwrap_or_else(PoisonError::into_inner)
            .extend(entry);
    }
}

async fn serve(listener: TcpListener, instances: Instances) {
    while let Ok((stream, client)) = listener.accept().await {
        let instances = Arc::clone(&instances);
        let service = service_fn(move |request: Request<_>| {
            let instances = instances.lock().unwrap_or_else(PoisonError::into_inner);
            let body = instances
                .get(&client.ip())
                .and_then(|instance| document(instance, request.uri().path()));
            let mut response = Response::<Full<Bytes>>::default();
            match body {
                Some(body) => *response.body_mut() = body.into(),
                None => *response.status_mut() = StatusCode::NOT_FOUND,
            }
            std::future::ready(Ok::<_, Infallible>(response))
        });
        tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
    }
}

fn document(instance: &Instance, path: &str) -> Option<Vec<u8>> {
    let public_ip = instance.public_ip?;
    let text = match path.strip_prefix("/metadata/v1")? {
        "/user-data" => return Some(instance.user_data.as_bytes().to_vec()),
        "/interfaces/public/0/ipv4/address" => public_ip.to_string(),
        ".json" => json!({
            "droplet_id": instance.instance_id.parse::<u64>().ok()?,
            "hostname": instance.private_dns_name,
            "region": instance.region,
            "dns": { "nameservers": [NAME_SERVER] },
            "interfaces": {
                "public": [{
                    "ipv4": { "ip_address": public_ip, "netmask": PUBLIC.netmask(), "gateway": GATEWAY },
                }],
                "private": [{
                    "ipv4": { "ip_address": instance.private_ip, "netmask": VPC.netmask() },
                }],
            },
        })
        .to_string(),
        _ => return None,
    };
    Some(text.into_bytes())
}
