//! Command-line options and their environment variables.

use clap::Parser;

use crate::cloud::Cloud;

const ENVIRONMENT: &str = "\
Environment:
  TF_BIN  Terraform or OpenTofu to run [default: terraform, or tofu if only that is installed]
  KEEP=1  Same as --keep";

/// Create, upgrade, repair and destroy a cluster with Terraform, in a simulated cloud on this
/// computer
#[derive(Debug, Parser)]
#[command(name = "quickstart", after_help = ENVIRONMENT)]
pub(crate) struct Options {
    /// Cloud to simulate
    #[arg(long, default_value = "digitalocean")]
    pub(crate) cloud: Cloud,
    /// Keep the region running until Ctrl-C
    #[arg(long)]
    pub(crate) keep: bool,
}

impl Options {
    /// Adds the value of the variable `KEEP`.
    pub(crate) fn with_env(self, keep: Option<&str>) -> Self {
        Self {
            keep: self.keep || keep.is_some_and(|value| !value.is_empty() && value != "0"),
            ..self
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keep_is_an_option_or_a_variable() {
        for (option, variable, keep) in [
            (false, None, false),
            (false, Some(""), false),
            (false, Some("0"), false),
            (false, Some("1"), true),
            (true, None, true),
            (true, Some("0"), true),
        ] {
            assert_eq!(
                Options {
                    cloud: Cloud::DigitalOcean,
                    keep: option
                }
                .with_env(variable)
                .keep,
                keep,
                "--keep={option} KEEP={variable:?}"
            );
        }
    }
}
