//! Errors of image pulls, and the next step for each cause.

/// What containerd, Talos and the kubelet write before the quoted name of an image.
const BEFORE_IMAGE: [&str; 2] = [" image \"", " reference \""];

/// What wraps an error without adding to it.
const WRAPPERS: [&str; 3] = [
    "ErrImagePull: ",
    "failed to resolve image: ",
    "failed to do request: ",
];

/// Parts of errors in lower case, with their cause. The first match applies.
const CAUSES: [(&str, PullCause); 19] = [
    (" lookup ", PullCause::Dns),
    ("x509: ", PullCause::Certificate),
    ("tls: ", PullCause::Certificate),
    ("http response to https client", PullCause::Certificate),
    ("too many requests", PullCause::RateLimit),
    ("toomanyrequests", PullCause::RateLimit),
    ("qps exceeded", PullCause::RateLimit),
    ("dial tcp", PullCause::Connection),
    ("connection reset", PullCause::Connection),
    ("timeout", PullCause::Connection),
    ("proxyconnect", PullCause::Connection),
    (" eof", PullCause::Connection),
    ("unauthorized", PullCause::Denied),
    ("forbidden", PullCause::Denied),
    ("access denied", PullCause::Denied),
    ("failed to authorize", PullCause::Denied),
    ("not found", PullCause::NotFound),
    ("no match for platform", PullCause::NotFound),
    ("invalid reference format", PullCause::NotFound),
];

/// A failed pull.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PullError {
    /// The name of the image.
    pub image: String,
    /// The innermost error. Before Kubernetes 1.32, it is empty while the kubelet backs off.
    pub error: String,
}

/// Why a pull has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PullCause {
    /// The node cannot resolve the name of the registry.
    Dns,
    /// The node does not trust the certificate of the registry.
    Certificate,
    /// The node cannot connect to the registry.
    Connection,
    /// The registry limits the rate of pulls.
    RateLimit,
    /// The registry asks for credentials. Many registries also do so for a wrong name.
    Denied,
    /// The image does not exist.
    NotFound,
    /// Any other cause.
    Other,
}

impl PullError {
    /// Reads a message like `failed to pull image "a:1": failed to resolve reference "a:1": ERROR`.
    /// Returns `None` if the message names no image.
    pub fn parse(message: &str) -> Option<Self> {
        let start = |text: &&str| Some(message.rfind(text)? + text.len());
        let quoted = message.get(BEFORE_IMAGE.iter().filter_map(start).max()?..)?;
        let (image, error) = quoted.split_once('"')?;
        Some(Self::new(image, error.trim_start_matches([':', ' '])))
    }

    /// Creates an error, without the parts of `error` that add nothing.
    pub fn new(image: &str, error: &str) -> Self {
        let name = format!("{image}: ");
        let wrappers = WRAPPERS.into_iter().chain([name.as_str()]);
        let error = wrappers.fold(error, |rest, it| rest.trim_prefix(it));
        Self {
            image: image.to_owned(),
            error: error.trim().to_owned(),
        }
    }

    /// Returns the cause.
    pub fn cause(&self) -> PullCause {
        // The name of an image can be part of a URL, and have any word.
        let is_text = |word: &&str| !word.contains("://");
        let words: Vec<&str> = self.error.split(' ').filter(is_text).collect();
        let error = format!(" {}", words.join(" ").to_lowercase());
        CAUSES
            .into_iter()
            .find(|(part, _)| error.contains(part))
            .map_or(PullCause::Other, |(_, cause)| cause)
    }
}

impl std::fmt::Display for PullError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "cannot pull `{}`", crate::short_image(&self.image))?;
        if self.error.is_empty() {
            return Ok(());
        }
        write!(f, ": {}", self.error)
    }
}

impl PullCause {
    /// Returns the next step for the user.
    pub fn advice(self, is_on_docker: bool) -> String {
        const MIRRORS: &str =
            "https://github.com/inferadb/deploy/blob/main/docs/operate/mirrors.md";
        match self {
            Self::Dns if is_on_docker => {
                "Nodes use the DNS servers of the Docker engine's host. Repair those, or set `dns` \
                 in the engine's `daemon.json` and restart the engine."
                    .to_owned()
            }
            Self::Dns => "Check the name of the registry, and that the node can reach its DNS \
                          servers."
                .to_owned(),
            Self::Certificate => format!("Give the nodes the registry's CA: {MIRRORS}"),
            Self::Connection => format!(
                "Check that the registry is up. If a firewall or a proxy blocks it, use a mirror: \
                 {MIRRORS}"
            ),
            Self::RateLimit => format!("Wait for the limit to end, or use a mirror: {MIRRORS}"),
            Self::Denied => "Check the name of the image. If the image is private, give the \
                             cluster credentials for its registry."
                .to_owned(),
            Self::NotFound => "Correct the name or the tag, or push the image.".to_owned(),
            Self::Other => {
                "Check the name of the image, and that the node can reach its registry.".to_owned()
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HEAD: &str = r#"failed to do request: Head "https://r.io/v2/timeout/manifests/1": "#;

    #[test]
    fn finds_the_image_and_the_cause() {
        let request = |error: &str| format!("{HEAD}{error}");
        let status = |status: &str| {
            format!("unexpected status from HEAD request to http://172.18.0.2:5000/v2/a: {status}")
        };
        for (error, cause) in [
            (
                request("dial tcp: lookup r.io on [::1]:53: read: connection refused"),
                PullCause::Dns,
            ),
            (
                request("tls: failed to verify certificate: x509: unknown authority"),
                PullCause::Certificate,
            ),
            (
                request("dial tcp 10.0.0.1:443: connect: connection refused"),
                PullCause::Connection,
            ),
            (request("EOF"), PullCause::Connection),
            (request("stopped after 10 redirects"), PullCause::Other),
            (status("429 Too Many Requests"), PullCause::RateLimit),
            (status("401 Unauthorized"), PullCause::Denied),
            ("r.io/timeout:1: not found".to_owned(), PullCause::NotFound),
        ] {
            let message = format!(
                "Back-off pulling image \"timeout:1\": ErrImagePull: failed to pull and unpack \
                 image \"r.io/timeout:1\": failed to resolve reference \"r.io/timeout:1\": {error}"
            );
            let pull = PullError::parse(&message).unwrap();
            assert_eq!(pull.image, "r.io/timeout:1");
            assert_eq!(pull.cause(), cause, "{error}");
        }
    }

    #[test]
    fn says_each_part_once() {
        for (message, text) in [
            (
                r#"failed to pull and unpack image "a:1": failed to resolve image: a:1: not found"#,
                "cannot pull `a:1`: not found",
            ),
            (r#"Back-off pulling image "a:1""#, "cannot pull `a:1`"),
        ] {
            assert_eq!(PullError::parse(message).unwrap().to_string(), text);
        }
        assert_eq!(PullError::parse("context canceled"), None);
    }
}
