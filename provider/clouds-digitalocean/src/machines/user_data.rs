//! Copies of user data in the bucket of the region, because the API never returns it.

use clouds::{Result, UserDataApi, UserDataTooLarge};
use clouds_macros::async_trait;
use zeroize::Zeroizing;

use super::{droplets, launches};
use crate::client::DigitalOcean;

const LIMIT: usize = 64 << 10;

#[async_trait]
impl UserDataApi for DigitalOcean {
    fn check_user_data(&self, user_data: &[u8]) -> std::result::Result<(), UserDataTooLarge> {
        if user_data.len() <= LIMIT {
            Ok(())
        } else {
            Err(UserDataTooLarge {
                size: user_data.len(),
                limit: LIMIT,
            })
        }
    }

    async fn user_data(&self, machine_id: &str) -> Result<Option<Zeroizing<Vec<u8>>>> {
        let Some(droplet) = droplets::by_id(&self.api, machine_id).await? else {
            return Ok(None);
        };
        let Some(launch) = launches::of_droplet(self, &droplet).await? else {
            return Ok(None);
        };
        launch.user_data(self).await
    }

    /// There is nothing to hide, because the API never returns user data.
    async fn hide_user_data(&self, _: &str) -> Result<()> {
        Ok(())
    }
}
