//! The user data of machines, which is also the store of a cluster's secrets.

use clouds_macros::async_trait;
use zeroize::Zeroizing;

use crate::error::Result;

/// The first line of a [`crate::MachineSpec::temporary_config`].
pub const TEMPORARY_CONFIG: &str = "# inferadb: temporary config, whose keys no cluster trusts\n";

/// Keeps what machines boot with. Resumed creations, imports and credentials without a state read
/// the secrets from here.
///
/// A cloud keeps a copy in private storage if it does not return user data, or if a machine boots
/// with a temporary config. [`crate::MachineApi::create_machine`] writes the copy before it creates
/// the machine, so that no machine has secrets that are stored nowhere.
#[async_trait]
pub trait UserDataApi: Send + Sync {
    /// Checks that user data fits the cloud's limit once it is encoded.
    fn check_user_data(&self, user_data: &[u8]) -> std::result::Result<(), UserDataTooLarge>;

    /// Returns the decoded user data of a machine, or `None` if the cloud does not have it. For a
    /// machine with a temporary config, returns the copy.
    async fn user_data(&self, machine_id: &str) -> Result<Option<Zeroizing<Vec<u8>>>>;

    /// Removes the user data from a machine that has its config on its disk, on clouds that show it
    /// to every viewer. The copy stays.
    async fn hide_user_data(&self, machine_id: &str) -> Result<()>;
}

/// User data that exceeds the cloud's limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "the encoded machine config has {size} bytes; this cloud accepts at most {limit} bytes of \
     user data"
)]
pub struct UserDataTooLarge {
    /// Size in bytes in the cloud's encoding.
    pub size: usize,
    /// Maximum size in bytes.
    pub limit: usize,
}
