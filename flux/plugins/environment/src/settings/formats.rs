//! The formats of strings. Values end up in HCL, YAML, CEL and shell commands, so no format allows
//! quotes, spaces or `$`.

pub(crate) const NAME: &str = "^[a-z]([a-z0-9-]*[a-z0-9])?$";
pub(crate) const ACCOUNT: &str = "^[0-9]{12}$";
pub(crate) const AGE_RECIPIENT: &str = "^age1[02-9ac-hj-np-z]{58}$";
pub(crate) const BUCKET: &str = "^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$";
pub(crate) const CIDR: &str = r"^[0-9]{1,3}(\.[0-9]{1,3}){3}/[0-9]{1,2}$";
pub(crate) const DOMAIN: &str = r"^([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z]([a-z0-9-]*[a-z0-9])?$";
pub(crate) const HOST: &str =
    r"^(\*\.)?([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z]([a-z0-9-]*[a-z0-9])?$";
pub(crate) const EGRESS: &str =
    r"^(\*\.)?([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z]([a-z0-9-]*[a-z0-9])?(:[1-9][0-9]{0,4})?$";
pub(crate) const HEALTH: &str = "^(none|/[A-Za-z0-9._~/-]*)$";
pub(crate) const VARIABLE: &str = "^[A-Za-z_][A-Za-z0-9_]*$";
/// YAML must not read it as a number.
pub(crate) const USERNAME: &str = "^([A-Za-z]|[0-9][A-Za-z0-9._%+-]*[@-])[A-Za-z0-9._%+@-]*$";
pub(crate) const NAME_SERVER: &str = r"^[a-z0-9-]+(\.[a-z0-9-]+)+\.?$";
pub(crate) const DURATION: &str = "^([0-9]+[hms])+$";
pub(crate) const EMAIL: &str = r"^[A-Za-z0-9._%+-]+@[A-Za-z0-9.-]+\.[A-Za-z]+$";
pub(crate) const IMAGE_TAG: &str = "^[A-Za-z0-9_][A-Za-z0-9._-]{0,127}(@sha256:[0-9a-f]{64})?$";
pub(crate) const MACHINE_TYPE: &str = "^[a-z0-9][a-z0-9._-]*$";
pub(crate) const TALOS_VERSION: &str = r"^v[0-9]+\.[0-9]+\.[0-9]+(-[a-z0-9.]+)?$";
pub(crate) const VERSION: &str = r"^[0-9]+\.[0-9]+\.[0-9]+(-[A-Za-z0-9.-]+)?$";
pub(crate) const URL: &str =
    r"^(https://[A-Za-z0-9.-]+|http://127\.0\.0\.1)(:[0-9]+)?(/[A-Za-z0-9._~%/-]*)?$";
pub(crate) const HTTPS_URL: &str = r"^https://[A-Za-z0-9.-]+(:[0-9]+)?(/[A-Za-z0-9._~%/-]*)?$";
pub(crate) const HTTPS_ORIGIN: &str = r"^https://[A-Za-z0-9.-]+(:[1-9][0-9]{0,4})?/?$";
pub(crate) const MOUNT: &str = "^[A-Za-z][A-Za-z0-9_-]*(/[A-Za-z0-9_-]+)*$";
pub(crate) const CLAIM: &str = "^[A-Za-z0-9][A-Za-z0-9._:@/-]*$";
pub(crate) const SIGNER: &str =
    r"^(https://|[A-Za-z0-9][A-Za-z0-9._+-]*@)[A-Za-z0-9._~:@+/-]*[A-Za-z0-9]$";

/// Clusters admit every image with this prefix, so a registry alone would admit all its publishers.
pub(crate) const IMAGE_REPOSITORY: &str =
    r"^[a-z0-9-]+((\.[a-z0-9-]+)+(:[0-9]+)?|:[0-9]+)(/[a-z0-9]+([._-]+[a-z0-9]+)*)+$";

/// Without a port, because Flux' network policy only allows 443.
pub(crate) const MIRROR: &str = r"^[a-z0-9-]+(\.[a-z0-9-]+)+(/[a-z0-9]+([._-]+[a-z0-9]+)*)*$";

/// Only certificates, so that no private key is committed.
pub(crate) const CERTIFICATES: &str =
    r"^(-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\r\n]+-----END CERTIFICATE-----[\r\n]*)+$";

/// Flux sends the token with each request, so only loopback may be without TLS. Its network policy
/// allows SSH on two ports.
pub(crate) const GIT_URL: &str = concat!(
    r"^((https://[A-Za-z0-9.-]+|http://127\.0\.0\.1)(:[0-9]+)?",
    r"|ssh://[A-Za-z0-9][A-Za-z0-9._-]*@[A-Za-z0-9][A-Za-z0-9.-]*(:22|:443)?)",
    r"/[A-Za-z0-9._~%/-]+$",
);
