//! The number and the HMAC keys of the project on Google Cloud that `GOOGLE_PROJECT` selects.

use clouds::CloudRegion;

use crate::NewKey;
use crate::request::requests;

requests! {
    Message::Project(CloudRegion, ProjectRequest);

    /// Returns the number of the project.
    GetNumber {} -> String;
    /// Lists the IDs of the active keys of a service account.
    ListHmacKeys { account: String } -> Vec<String>;
    /// Creates a key for a service account.
    CreateHmacKey { account: String } -> NewKey;
    /// Revokes a key.
    DeleteHmacKey { id: String } -> ();
}
