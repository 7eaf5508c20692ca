//! The program `terraform-provider-inferadb`: the provider, and the clouds that its Cargo features
//! select.

use std::process::ExitCode;

use terraform_provider_inferadb::Connectors;

fn main() -> ExitCode {
    terraform_provider_inferadb::run(Connectors {
        #[cfg(feature = "aws")]
        aws: Some(|cloud_region, settings| {
            clouds_aws::connect(&cloud_region.provider_region, settings)
        }),
        #[cfg(not(feature = "aws"))]
        aws: None,
        #[cfg(feature = "digitalocean")]
        digitalocean: Some(|cloud_region, settings| {
            Box::pin(clouds_digitalocean::connect(
                &cloud_region.provider_region,
                settings,
            ))
        }),
        #[cfg(not(feature = "digitalocean"))]
        digitalocean: None,
        #[cfg(feature = "docker")]
        docker: Some(|_, settings| Box::pin(clouds_docker::connect(settings))),
        #[cfg(not(feature = "docker"))]
        docker: None,
        #[cfg(feature = "gcp")]
        gcp: Some(|cloud_region, settings| {
            Box::pin(std::future::ready(clouds_gcp::connect(
                &cloud_region.provider_region,
                &settings,
            )))
        }),
        #[cfg(not(feature = "gcp"))]
        gcp: None,
        #[cfg(feature = "metal")]
        metal: Some(|_, settings| Box::pin(clouds_metal::connect(settings))),
        #[cfg(not(feature = "metal"))]
        metal: None,
    })
}
