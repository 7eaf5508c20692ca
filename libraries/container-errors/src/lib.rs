//! Why an image cannot be pulled, and why a container has exited. The provider and the Flux plugin
//! both read the messages of containerd and the kubelet with this crate.

mod exits;
mod problems;
mod pulls;

pub use exits::exit_reason;
pub use problems::{Exit, Problem};
pub use pulls::{PullCause, PullError};

/// Returns the name of an image without its digest, unless the image has no tag.
pub fn short_image(image: &str) -> &str {
    let has_tag = |name: &&str| name.rsplit('/').next().is_some_and(|it| it.contains(':'));
    image.split('@').next().filter(has_tag).unwrap_or(image)
}

#[cfg(test)]
mod tests {
    use super::short_image;

    #[test]
    fn keeps_a_digest_that_is_the_only_version() {
        assert_eq!(short_image("a:5000/b:v1@sha256:00"), "a:5000/b:v1");
        assert_eq!(short_image("a:5000/b@sha256:00"), "a:5000/b@sha256:00");
    }
}
