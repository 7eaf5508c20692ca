//! The Terraform configuration of an adoption, as text.

use std::collections::BTreeMap;
use std::fmt::{self, Formatter};
use std::net::Ipv4Addr;

use ipnet::Ipv4Net;
use talos::config::ClusterInput;

/// The limit of `name`.
const MAX_NAME: usize = 32;

const SHUT_DOWN: &str = "
    # A removed machine loses its static address, so the provider could not find it again.
    shut_down_after_reset = true
";

pub(super) struct Draft {
    pub(super) cluster: ClusterInput,
    pub(super) schematic: Option<String>,
    pub(super) network: Ipv4Net,
    pub(super) has_talosctl_defaults: bool,
    pub(super) has_static_addresses: bool,
    pub(super) machines: Vec<DraftMachine>,
}

pub(super) struct DraftMachine {
    /// Empty in the control plane.
    pub(super) pool: String,
    pub(super) index: u32,
    pub(super) address: Ipv4Addr,
    pub(super) uuid: String,
    /// `None` if it has the image of the cluster.
    pub(super) image: Option<DraftImage>,
    /// The keys of the kernel arguments in its config.
    pub(super) kernel_arguments: String,
    pub(super) patches: Vec<String>,
    /// They select its disk. A new machine of its block must not get them.
    pub(super) disk_patches: Vec<String>,
    /// The settings that the patches leave out, because they can be secret.
    pub(super) secret_paths: Vec<String>,
}

pub(super) enum DraftImage {
    Official,
    Schematic(String),
    Installer(String),
}

/// Keeps Terraform from evaluating a part of a text.
fn literal(text: &str) -> String {
    text.replace("${", "$${").replace("%{", "%%{")
}

fn quoted(text: &impl ToString) -> String {
    literal(&serde_json::Value::from(text.to_string()).to_string())
}

fn valid_name(name: &str) -> String {
    let characters = name.chars().take(MAX_NAME);
    let name: String = characters
        .map(|it| {
            if it.is_ascii_alphanumeric() {
                it.to_ascii_lowercase()
            } else {
                '-'
            }
        })
        .collect();
    name.trim_matches('-').to_owned()
}

fn write_patches(out: &mut Formatter<'_>, indent: &str, patches: &[String]) -> fmt::Result {
    if patches.is_empty() {
        return Ok(());
    }
    writeln!(out, "\n{indent}config_patches = [")?;
    for patch in patches {
        let mut end = "YAML".to_owned();
        while patch.contains(&end) {
            end.push('_');
        }
        writeln!(out, "{indent}  <<-{end}")?;
        // Terraform does not take the indentation from a line that has nothing else.
        for line in literal(patch).lines() {
            if line.trim().is_empty() {
                writeln!(out, "{line}")?;
            } else {
                writeln!(out, "{indent}    {line}")?;
            }
        }
        writeln!(out, "{indent}  {end}\n{indent}  ,")?;
    }
    writeln!(out, "{indent}]")
}

/// Writes the machines of a block. Patches that all of them have become those of the block.
fn write_machines(out: &mut Formatter<'_>, machines: &[&DraftMachine]) -> fmt::Result {
    let shared = machines.first().map(|first| &first.patches);
    let shared = shared
        .filter(|first| machines.len() > 1 && machines.iter().all(|it| it.patches == **first));
    write_patches(out, "    ", shared.map_or(&[], Vec::as_slice))?;
    for machine in machines {
        writeln!(out, "\n    machine {{")?;
        writeln!(out, "      index   = {}", machine.index)?;
        writeln!(out, "      address = {}", quoted(&machine.address))?;
        writeln!(out, "      uuid    = {}", quoted(&machine.uuid))?;
        match &machine.image {
            None => {}
            Some(DraftImage::Official) => writeln!(out, "\n      extensions = []")?,
            Some(DraftImage::Schematic(id)) => {
                writeln!(out, "\n      schematic_id = {}", quoted(id))?;
            }
            Some(DraftImage::Installer(image)) => {
                writeln!(out, "\n      installer = {}", quoted(image))?;
            }
        }
        if !machine.kernel_arguments.is_empty() {
            writeln!(
                out,
                "      # Its next image needs these kernel arguments of its config: {}",
                machine.kernel_arguments.escape_debug()
            )?;
        }
        for path in &machine.secret_paths {
            let path = path.escape_debug();
            writeln!(
                out,
                "      # Left out, because it can be secret. Add it to `config_patches_wo`: {path}"
            )?;
        }
        let own = machine.patches.iter().filter(|_| shared.is_none());
        let own: Vec<String> = own.chain(&machine.disk_patches).cloned().collect();
        write_patches(out, "      ", &own)?;
        writeln!(out, "    }}")?;
    }
    Ok(())
}

impl Draft {
    /// Returns how much differs from the generated configs.
    pub(super) fn size(&self) -> usize {
        let texts = self
            .machines
            .iter()
            .flat_map(|it| it.patches.iter().chain(&it.secret_paths));
        texts.map(String::len).sum()
    }
}

impl fmt::Display for Draft {
    fn fmt(&self, out: &mut Formatter<'_>) -> fmt::Result {
        let cluster = &self.cluster;
        write!(
            out,
            r#"variable "secrets" {{
  description = "Content of the cluster's secrets.yaml. Only the adoption needs it."
  type        = string
  ephemeral   = true
  default     = null
}}

resource "inferadb_region" "adopted" {{
  name          = "metal"
  provider_type = "metal"
  cidr_block    = {}
}}

resource "inferadb_cluster" "adopted" {{
"#,
            quoted(&self.network)
        )?;
        let attributes = [
            ("name", Some(quoted(&valid_name(&cluster.cluster_name)))),
            ("region_id", Some("inferadb_region.adopted.id".to_owned())),
            ("talos_version", Some(quoted(&cluster.talos_version))),
            (
                "kubernetes_version",
                Some(quoted(&cluster.kubernetes_version)),
            ),
            ("schematic_id", self.schematic.as_ref().map(quoted)),
            ("pod_cidr", cluster.pod_cidrs.first().map(quoted)),
            ("service_cidr", cluster.service_cidrs.first().map(quoted)),
            ("secrets_in_state", Some(false.to_string())),
            ("secrets_wo", Some("var.secrets".to_owned())),
        ];
        for (name, value) in attributes {
            if let Some(value) = value {
                writeln!(out, "  {name:18} = {value}")?;
            }
        }
        write!(
            out,
            "
  metal {{
    endpoint          = {}
    talosctl_defaults = {}
{}
    adopt {{
      config_contract = {}
    }}
  }}
",
            quoted(&cluster.endpoint),
            self.has_talosctl_defaults,
            if self.has_static_addresses {
                SHUT_DOWN
            } else {
                ""
            },
            quoted(&cluster.contract)
        )?;
        let mut pools: BTreeMap<&str, Vec<&DraftMachine>> = BTreeMap::new();
        for machine in &self.machines {
            pools.entry(&machine.pool).or_default().push(machine);
        }
        for (pool, machines) in pools {
            if pool.is_empty() {
                write!(out, "\n  control_plane {{")?;
            } else {
                writeln!(out, "\n  worker_pool {{\n    name = {}", quoted(&pool))?;
            }
            write_machines(out, &machines)?;
            writeln!(out, "  }}")?;
        }
        writeln!(out, "}}")
    }
}
