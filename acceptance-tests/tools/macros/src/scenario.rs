//! The options of a scenario, and the clouds and needs that follow from them.

use syn::LitStr;
use syn::meta::ParseNestedMeta;

/// The fields of `clouds::Capabilities` that scenarios can require.
pub(crate) const CAPABILITIES: &[&str] = &[
    "backup_archive",
    "groups",
    "private_topology",
    "root_disks",
    "zones",
];

/// The cheapest is first: Google Cloud needs its SDK, and AWS needs its SDK and Python.
pub(crate) const SIMULATED: [Cloud; 3] = [
    Cloud {
        variant: "DigitalOcean",
        capabilities: &[],
        need: None,
    },
    Cloud {
        variant: "Gcp",
        capabilities: CAPABILITIES,
        need: Some("gcp"),
    },
    Cloud {
        variant: "Aws",
        capabilities: CAPABILITIES,
        need: Some("aws"),
    },
];
const DOCKER: Cloud = Cloud {
    variant: "Docker",
    capabilities: &[],
    need: Some("docker"),
};

#[derive(Clone, Copy)]
pub(crate) struct Cloud {
    /// Its name in the enums `Cloud` of the harness and `ProviderType` of the provider.
    pub(crate) variant: &'static str,
    pub(crate) capabilities: &'static [&'static str],
    need: Option<&'static str>,
}

impl Cloud {
    pub(crate) fn option(&self) -> String {
        self.variant.to_lowercase()
    }
}

#[derive(Default)]
pub(crate) struct Scenario {
    /// `None` selects the cheapest capable cloud.
    clouds: Option<Vec<Cloud>>,
    capabilities: Vec<&'static str>,
    needs: Vec<String>,
    /// `exhaustive` or `slow`.
    effort: Option<String>,
    pub(crate) opentofu: bool,
}

impl Scenario {
    pub(crate) fn parse_option(&mut self, option: &ParseNestedMeta<'_>) -> syn::Result<()> {
        let name = option.path.require_ident()?.to_string();
        if let Some(capability) = CAPABILITIES.iter().find(|it| **it == name) {
            self.capabilities.push(capability);
            return Ok(());
        }
        match name.as_str() {
            "exhaustive" | "slow" => self.effort = Some(name),
            "opentofu" => self.opentofu = true,
            "needs" => self.needs.push(option.value()?.parse::<LitStr>()?.value()),
            _ => {
                let clouds = named_clouds(&name).ok_or_else(|| option.error("unknown option"))?;
                if self.clouds.replace(clouds).is_some() {
                    return Err(option.error("name one cloud, or `every_cloud`"));
                }
            }
        }
        Ok(())
    }

    /// Returns the clouds that it runs on, the cheapest first.
    pub(crate) fn clouds(&self) -> Vec<Cloud> {
        let is_capable = |cloud: &Cloud| {
            self.capabilities
                .iter()
                .all(|it| cloud.capabilities.contains(it))
        };
        match &self.clouds {
            Some(clouds) => clouds.iter().copied().filter(is_capable).collect(),
            None => SIMULATED.into_iter().filter(is_capable).take(1).collect(),
        }
    }

    /// Returns the text of `#[ignore]`.
    pub(crate) fn declaration(&self, cloud: &Cloud, program: &str) -> String {
        let mut needs = vec![program];
        needs.extend(cloud.need);
        needs.extend(self.needs.iter().map(String::as_str));
        let needs = format!("needs {}", needs.join(", "));
        match &self.effort {
            Some(effort) => format!("{effort}, {needs}"),
            None => needs,
        }
    }
}

fn named_clouds(option: &str) -> Option<Vec<Cloud>> {
    if option == "every_cloud" {
        return Some(SIMULATED.to_vec());
    }
    let mut all = SIMULATED.into_iter().chain([DOCKER]);
    Some(vec![all.find(|cloud| cloud.option() == option)?])
}
