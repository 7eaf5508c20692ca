//! What a person needs to know about a node that is not healthy. None of it needs Kubernetes.

use proto::talos::common::ContainerDriver;
use serde::Deserialize;

use super::logs::POD_NAMESPACE;
use super::{Client, Error};

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct AddressStatus {
    address: String,
    link_name: String,
    scope: String,
}

impl Client {
    /// Returns the stage, the failing checks, the services and the addresses, one in each line.
    pub async fn describe(&self) -> Result<Vec<String>, Error> {
        let (status, services, addresses) = tokio::try_join!(
            self.machine_status(),
            self.service_list(),
            self.specs::<AddressStatus>("network", "AddressStatuses.net.talos.dev"),
        )?;
        let mut lines = vec![format!("stage: {}", status.stage.text())];
        let unmet = status.unmet.iter();
        lines.extend(unmet.map(|it| format!("failing check {}: {}", it.name, it.reason)));
        let services = services.iter();
        lines
            .extend(services.map(|it| format!("service {}: {} ({})", it.id, it.state, it.message)));
        // The loopback link, and the link of each pod, only have addresses of other scopes or IPv6.
        let addresses = addresses.iter();
        let addresses =
            addresses.filter(|it| it.scope != "host" && !it.address.starts_with("fe80:"));
        lines.extend(
            addresses
                .map(|it| format!("address on {}: {} ({})", it.link_name, it.address, it.scope)),
        );
        Ok(lines)
    }

    /// Returns the logs of the kernel, the services and the containers in `kube-system`, by name.
    /// Other pods are left out, because their logs can quote any Secret.
    pub async fn system_logs(&self, lines: i32) -> Vec<(String, Result<String, Error>)> {
        let mut logs = vec![("kernel".to_owned(), self.kernel_log().await)];
        match self.service_list().await {
            Ok(services) => {
                for service in services {
                    let log = self.service_log(&service.id, lines).await;
                    logs.push((service.id, log));
                }
            }
            Err(error) => logs.push(("services".to_owned(), Err(error))),
        }
        match self.pod_containers().await {
            Ok(containers) => {
                // The sandbox of a pod has the pod's ID, and no log.
                let own = containers.into_iter();
                let own = own.filter(|it| it.id.starts_with("kube-system/") && it.id != it.pod_id);
                for container in own {
                    let log = self.log(POD_NAMESPACE, ContainerDriver::Cri, &container.id, lines);
                    logs.push((container.id.replace(':', "_"), log.await));
                }
            }
            Err(error) => logs.push(("containers".to_owned(), Err(error))),
        }
        logs
    }
}
