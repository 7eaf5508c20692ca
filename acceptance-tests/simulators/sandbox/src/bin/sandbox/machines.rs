//! Machines in maintenance mode, for a cluster on `metal`.

use std::fmt::Write;
use std::net::Ipv4Addr;

use sandbox::Sandbox;
use sandbox::nodes::{Content, HardDisk, Hardware, Machine};
use test_support::versions::TALOS;

/// The last number in the address of the virtual IP. The machines follow it.
const VIRTUAL_IP: u8 = 10;

/// Boots the machines, and returns the text that lists them.
pub(crate) async fn boot(sandbox: &Sandbox, count: u8) -> std::io::Result<String> {
    let Some(nodes) = sandbox.nodes().filter(|_| count > 0) else {
        return Ok(String::new());
    };
    // The end of the network, which the subnets of the simulated clouds reach last.
    let [first, second, third, _] = sandbox.vpc_cidr().broadcast().octets();
    let address = |last| Ipv4Addr::new(first, second, third, last);
    nodes.route_virtual_ip(address(VIRTUAL_IP)).await?;
    let mut text = format!(
        "Machines with Talos {TALOS} wait in {}/24. Use {} on eth0 as the virtual IP.\n\n",
        address(0),
        address(VIRTUAL_IP)
    );
    for number in 1..=count {
        let disk = |name: &str, serial: &str, content| HardDisk {
            name: name.to_owned(),
            size: 64 << 30,
            serial: Some(format!("{serial}{number}")),
            content,
        };
        let machine = Machine {
            name: format!("machine-{number}"),
            address: address(VIRTUAL_IP + number),
            hardware: Hardware {
                uuid: format!("4c4c4544-0000-4000-8000-0000000000{number:02x}"),
                disks: vec![
                    disk("sda", "PHOTOS", Content::Partition),
                    disk("sdb", "SYSTEM", Content::Empty),
                    disk("sdc", "SPARE", Content::Empty),
                ],
            },
            talos: TALOS.to_owned(),
            schematic: None,
            config: None,
        };
        let _ = writeln!(
            text,
            "  {}  disks PHOTOS{number} (has data), SYSTEM{number}, SPARE{number}",
            machine.address
        );
        nodes.add_machine(machine);
    }
    Ok(text)
}
