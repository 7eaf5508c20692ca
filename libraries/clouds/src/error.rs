//! Errors of cloud calls.

/// Result of this crate's functions.
pub type Result<T> = std::result::Result<T, Error>;

/// Joins the parts of a list in a message: `a, b and c`.
pub fn list(parts: &[String]) -> String {
    match parts {
        [first @ .., last] if !first.is_empty() => format!("{} and {last}", first.join(", ")),
        other => other.concat(),
    }
}

/// Adds the ID that a cloud's support asks for to the cloud's message.
pub fn with_request_id(message: String, id: Option<&str>) -> String {
    match id.filter(|id| !id.is_empty()) {
        Some(id) => format!("{message} (request ID {id})"),
        None => message,
    }
}

/// A failed cloud call.
///
/// `operation` is the cloud's name of the call (`ec2:RunInstances`), `object` describes what the
/// call was for (``machine `control-plane-3` ``), and `message` is the cloud's own message or the
/// next step.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Error {
    /// No credentials were found.
    #[error("no credentials for {cloud}: {message}")]
    MissingCredentials {
        /// Name of the cloud.
        cloud: &'static str,
        /// Where they were searched, and why there are none.
        message: String,
    },
    /// The cloud's API does not respond.
    #[error("{endpoint} does not respond: {message}")]
    Unreachable {
        /// Name and address of the API.
        endpoint: String,
        /// Cause and next step.
        message: String,
    },
    /// A connection setting is invalid.
    #[error("`{setting}`: {message}")]
    Settings {
        /// Name of the setting.
        setting: &'static str,
        /// What is wrong.
        message: String,
    },
    /// The credentials lack a permission.
    #[error("{operation} for {object} was denied: {message}")]
    Denied {
        /// The call.
        operation: &'static str,
        /// What the call was for.
        object: String,
        /// The cloud's message.
        message: String,
    },
    /// The cloud rejects the credentials themselves.
    #[error("{operation} for {object} was denied: {message}")]
    Credentials {
        /// The call.
        operation: &'static str,
        /// What the call was for.
        object: String,
        /// The cloud's message.
        message: String,
        /// Next step, in sentences.
        remedy: &'static str,
    },
    /// The machine type is not available in this zone, now or always.
    #[error("{operation} for {object}: {message}")]
    Capacity {
        /// The call.
        operation: &'static str,
        /// What the call was for.
        object: String,
        /// The cloud's message.
        message: String,
    },
    /// A quota is exhausted.
    #[error("{operation} for {object}: {message}")]
    Quota {
        /// The call.
        operation: &'static str,
        /// What the call was for.
        object: String,
        /// The cloud's message.
        message: String,
    },
    /// A required object does not exist, for example a DNS zone or an image.
    #[error("{object} does not exist: {message}")]
    NotFound {
        /// The missing object.
        object: String,
        /// Details and next step.
        message: String,
    },
    /// The cloud does not support this. [`crate::Capabilities`] says what it supports.
    #[error("{feature} is not supported: {message}")]
    Unsupported {
        /// What is not supported, for example ``restarting machine `i-1` ``.
        feature: String,
        /// The reason, or what to do instead.
        message: String,
    },
    /// An object with this name exists, but it was not created for this resource.
    #[error("{object} already exists and does not belong to this resource: {message}")]
    NotOwned {
        /// The object with its ID.
        object: String,
        /// Next step.
        message: String,
    },
    /// There are several objects where only one is possible.
    #[error("{object} exists more than once: {message}")]
    Conflict {
        /// What the objects are.
        object: String,
        /// The objects, and the next step.
        message: String,
    },
    /// The anchor resource has another ownership ID.
    #[error("{object} is managed by another Terraform state (ownership ID {owner:?})")]
    OwnershipMismatch {
        /// The object with its ID.
        object: String,
        /// Ownership ID of the anchor.
        owner: Option<String>,
    },
    /// Something stored has a version that this release does not know.
    #[error("{object} has version `{version}`, which needs a newer release of the provider")]
    NewerVersion {
        /// What is stored.
        object: String,
        /// Its version.
        version: String,
    },
    /// A change did not complete in time.
    #[error("timeout after {seconds} s while waiting for {object} to be {awaited}")]
    Timeout {
        /// The object.
        object: String,
        /// The expected state.
        awaited: &'static str,
        /// The timeout.
        seconds: u64,
    },
    /// The object cannot be deleted because something is in it.
    #[error("{object} is not empty: {message}")]
    NotEmpty {
        /// The object.
        object: String,
        /// What is in it, and the next step.
        message: String,
    },
    /// The operation failed or is not possible, but the cloud returned no error code.
    #[error("{operation} for {object} failed: {message}")]
    Failed {
        /// The call.
        operation: &'static str,
        /// What the call was for.
        object: String,
        /// Cause and next step.
        message: String,
    },
    /// Any other error, after all retries.
    #[error("{operation} for {object} failed: {code}: {message}")]
    Api {
        /// The call.
        operation: &'static str,
        /// What the call was for.
        object: String,
        /// The cloud's error code. Empty if there was no valid response.
        code: String,
        /// The cloud's message.
        message: String,
    },
}
