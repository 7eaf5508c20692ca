//! Machines in maintenance mode: reading one, and the data source `inferadb_machine`.

mod data_source;
mod refusals;
mod waiting;

pub(crate) use self::data_source::MachineDataSource;
pub(crate) use self::refusals::explain;
pub(crate) use self::waiting::{NotWaiting, Waiting, describe_disk, hard_disk};

pub(crate) fn validate_address(text: &str) -> Result<(), String> {
    match text.parse::<std::net::Ipv4Addr>() {
        Ok(_) => Ok(()),
        Err(_) => Err(format!(
            "`{text}` is not an IPv4 address. Use a form such as `10.8.0.11`."
        )),
    }
}

pub(crate) fn validate_fingerprint(text: &str) -> Result<(), String> {
    text.parse::<talos::client::CertificateFingerprint>()
        .map(drop)
}
