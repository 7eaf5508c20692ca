//! The value of the key `echo-REGION`: `VERSION.MILLISECONDS.RECOVERY`.

use std::time::Duration;

use inferadb_recovery::Version;
use inferadb_recovery::pods::Echo;

/// `recovery` is the value of the key [`crate::database::RECOVERY`] in the standby.
pub(crate) fn encode(echo: Echo, recovery: &[u8]) -> String {
    let (version, time) = (echo.version.0, echo.time.as_millis());
    format!("{version}.{time}.{}", hex::encode(recovery))
}

/// Returns `None` if the standby has had a recovery since.
pub(crate) fn decode(value: &[u8], recovery: &[u8]) -> Option<Echo> {
    let text = str::from_utf8(value).ok()?;
    let text = text.strip_suffix(&format!(".{}", hex::encode(recovery)))?;
    let (version, time) = text.split_once('.')?;
    Some(Echo {
        version: Version(version.parse().ok()?),
        time: Duration::from_millis(time.parse().ok()?),
    })
}
