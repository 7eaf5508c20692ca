//! The cloud's secret store.

use clouds::{CloudRegion, StoredSecret};

use crate::SecretText;
use crate::request::requests;

requests! {
    Message::Secrets(CloudRegion, SecretsRequest);

    /// Lists the secrets whose names start with a prefix, sorted by name.
    ListSecrets { prefix: String } -> Vec<StoredSecret>;
    /// Returns the value of a secret, if it exists.
    GetSecret { name: String } -> Option<SecretText>;
    /// Creates a secret. Returns `false`, and changes nothing, if it exists. `regions` are those that
    /// use it.
    CreateSecret { name: String, regions: Vec<String>; secret value } -> bool;
    /// Returns the ID of a secret's current version, if it exists.
    GetVersion { name: String } -> Option<String>;
    /// Replaces a version, and returns the ID of the new one. Returns `None`, and changes nothing,
    /// if that version is no longer the current one.
    PutSecret { name: String, replaces: String; secret value } -> Option<String>;
    /// Keeps copies of a secret in other regions of the cloud.
    /// With `replaces`, they take the place of secrets with its name.
    ReplicateSecret { name: String, regions: Vec<String>, replaces: bool } -> ();
    /// Makes this region's copy of a secret writable, if its original is in one of these regions.
    PromoteSecret { name: String, lost_regions: Vec<String> } -> ();
}
