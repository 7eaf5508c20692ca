//! Checks that the clusters can pull the images, and will find the signatures that they require.

use inferadb_environment::Image;
use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::{print_message, print_warning};

use super::run::Run;
use crate::clients::process::blocking;
use crate::clients::remote::{ImageRepository, basic_authorization};
use crate::deployment::Deployment;
use crate::output::progress::Step;
use crate::output::secret::Secret;
use crate::secrets::secret_store::Properties;

pub(crate) const STAND_IN_CAUTION: &str = "The stand-in is not InferaDB: it answers simple checks \
                                           from memory, and its tokens can be guessed.";

/// Returns whether the services can start. `credentials` is the secret `registry`.
pub(super) async fn check(run: &Run<'_>, credentials: Option<Properties>) -> Result<bool> {
    if !run.deployment.settings().has_inferadb() {
        return Ok(true);
    }
    let authorization = credentials.and_then(|properties| {
        Some(basic_authorization(
            properties.get("username")?.expose(),
            properties.get("password")?.expose(),
        ))
    });
    match check_all(run.deployment, authorization).await {
        // Dev's database and controllers are useful without the services.
        Err(error) if run.deployment.is_on_docker() => {
            print_warning(&format!("InferaDB's services will not start: {error}"));
            Ok(false)
        }
        result => result.map(|()| true),
    }
}

async fn check_all(deployment: &Deployment, authorization: Option<Secret>) -> Result<()> {
    let step = Step::start("Checking the images");
    if deployment.settings().runs_stand_in() {
        print_message(&format!("! {STAND_IN_CAUTION}"));
    }
    let needs_signature = deployment.settings().requires_signatures();
    for image in deployment.environment.images() {
        let reference = format!("{}:{}", image.name, image.tag);
        let environment = deployment.name().to_owned();
        let authorization = authorization.clone();
        let mirror = deployment.settings().mirrored(&image.name);
        let architectures = blocking(move || {
            let mirror = mirror.as_deref();
            inspect(&image, mirror, &environment, authorization, needs_signature)
        });
        let architectures = architectures.await?;
        // Docker builds for the user's own processor by default. This is only a warning, because
        // AWS also has machine types with ARM.
        if !(deployment.is_on_docker()
            || architectures.is_empty()
            || architectures.iter().any(|it| it == "amd64"))
        {
            print_message(&format!(
                "! {reference} is only built for {}. The default machine types need `docker \
                 build --platform linux/amd64`.",
                architectures.join(" and ")
            ));
        }
    }
    step.finish(format!(
        "Images in {}",
        deployment
            .settings()
            .image_repository
            .as_deref()
            .unwrap_or_default()
    ));
    Ok(())
}

/// Returns the architectures of an image that the clusters can use.
fn inspect(
    image: &Image,
    mirror: Option<&str>,
    environment: &str,
    authorization: Option<Secret>,
    needs_signature: bool,
) -> Result<Vec<String>> {
    let Image { service, name, tag } = image;
    let init = format!("flux inferadb init {environment}");
    let reason = match authorization {
        Some(_) => "the secret `registry` cannot read it",
        None => "is not public",
    };
    // Nodes ignore the tag in `TAG@DIGEST`.
    let reference = tag
        .split_once('@')
        .map_or(tag.as_str(), |(_, digest)| digest);
    // Kyverno reads signatures from the registry itself.
    let mirror = mirror.filter(|_| !needs_signature);
    let found = ImageRepository::find(name, reference, mirror, authorization)?;
    let (repository, manifest) = found.ok_or_else(|| {
        Error::new(format!("the image {name}:{tag} does not exist or {reason}")).next(format!(
            "Push the image as {PAGES}/docs/deploy/images.md describes, or run `{init} \
             --image-tag {service}=TAG`."
        ))
    })?;
    // This only checks that a signature exists. Kyverno verifies the signer.
    if needs_signature && !repository.has_referrers(&manifest)? {
        return Err(Error::new(format!(
            "the image {name}:{tag} has no signature, so {environment} would refuse the image"
        ))
        .next(format!(
            "Sign the image as {PAGES}/docs/reference/supply-chain.md describes, or run `{init} \
             --require-signatures=false`."
        )));
    }
    Ok(repository.architectures(&manifest))
}
