//! The cloud that `#[acceptance]` has selected, and its names for regions, zones and requests.

use std::pin::Pin;

use sandbox::ledger::Matcher;

/// The type of a cloud.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Cloud {
    Aws,
    DigitalOcean,
    Docker,
    Gcp,
}

tokio::task_local! {
    static SELECTED: Cloud;
}

impl Cloud {
    /// Runs a test on this cloud. `#[acceptance]` calls it.
    pub(crate) fn run(self, test: Pin<Box<dyn Future<Output = ()>>>) {
        tokio::runtime::Runtime::new()
            .unwrap()
            .block_on(SELECTED.scope(self, test));
    }

    /// Returns the cloud of the running test.
    pub(crate) fn selected() -> Self {
        SELECTED.get()
    }

    /// Returns the cloud region that the region of a test defaults to.
    pub(crate) fn provider_region(self) -> &'static str {
        match self {
            Self::Aws => "us-east-1",
            Self::DigitalOcean => "nyc1",
            Self::Docker => "local",
            Self::Gcp => "us-east4",
        }
    }

    /// Returns the zone `a`, `b` or `c` of that cloud region.
    pub(crate) fn zone(self, letter: char) -> String {
        match self {
            Self::Aws => format!("{}{letter}", self.provider_region()),
            Self::Gcp => format!("{}-{letter}", self.provider_region()),
            Self::DigitalOcean | Self::Docker => panic!("the test must require `zones`"),
        }
    }

    /// Returns the attribute `zones` with the zone of each letter.
    pub(crate) fn zones(self, letters: &str) -> String {
        let zones: Vec<String> = letters.chars().map(|it| self.zone(it)).collect();
        format!("zones = {zones:?}")
    }

    /// Returns the settings of a cluster with a cloud controller.
    pub(crate) fn integration(self) -> &'static str {
        if self == Self::DigitalOcean {
            "cloud_integration = true\ndigitalocean {\ncontroller_token = \"dop_token\"\n}\n"
        } else {
            "cloud_integration = true\n"
        }
    }

    /// Matches the requests that create an instance.
    pub(crate) fn creation(self) -> Matcher {
        Matcher::action(match self {
            Self::Aws => "RunInstances",
            Self::DigitalOcean => "POST /v2/droplets",
            Self::Docker => "POST /containers/create",
            Self::Gcp => "instances.insert",
        })
    }

    /// Matches the requests that terminate an instance of a simulated cloud.
    pub(crate) fn termination(self) -> Matcher {
        Matcher::action(match self {
            Self::Aws => "TerminateInstances",
            Self::DigitalOcean => "DELETE /v2/droplets/{droplet_id}",
            Self::Gcp => "instances.delete",
            Self::Docker => panic!("this test is for simulated clouds"),
        })
    }
}

#[test]
fn scenarios_select_clouds_by_the_capabilities_of_the_provider() {
    acceptance_macros::assert_capabilities!();
}
