//! Unpacking responses. Talos wraps each result in a message with metadata, which can contain an
//! error although the call succeeded.

use proto::talos::{common::Metadata, machine as wire};
use tonic::Code;

use super::{Client, Error, ErrorKind};

/// A message of a response.
pub(super) trait Message {
    fn metadata(&self) -> Option<&Metadata>;
}

macro_rules! messages {
    ($($name:ident),* $(,)?) => {
        $(impl Message for wire::$name {
            fn metadata(&self) -> Option<&Metadata> {
                self.metadata.as_ref()
            }
        })*
    };
}

messages!(
    ApplyConfiguration,
    Bootstrap,
    Container,
    EtcdForfeitLeadership,
    EtcdLeaveCluster,
    EtcdMembers,
    EtcdRecover,
    EtcdRemoveMemberById,
    EtcdStatus,
    ImagePull,
    Reboot,
    Reset,
    ServiceList,
    ServiceStart,
    ServiceRestart,
    Upgrade,
    Version,
);

impl Client {
    /// Returns the message of a response from a single node.
    pub(super) fn single_message<M: Message>(
        &self,
        call: &'static str,
        messages: Vec<M>,
    ) -> Result<M, Error> {
        let message = messages.into_iter().next().ok_or_else(|| {
            self.error(
                call,
                ErrorKind::Malformed("the response contains no message".to_owned()),
            )
        })?;
        self.check_metadata(call, message.metadata())?;
        Ok(message)
    }

    /// Returns the error in a message's metadata, if any.
    pub(super) fn check_metadata(
        &self,
        call: &'static str,
        metadata: Option<&Metadata>,
    ) -> Result<(), Error> {
        let Some(metadata) = metadata else {
            return Ok(());
        };
        if let Some(status) = metadata.status.as_ref().filter(|status| status.code != 0) {
            return Err(self.error_from_code(
                call,
                Code::from_i32(status.code),
                status.message.clone(),
            ));
        }
        if !metadata.error.is_empty() {
            return Err(self.error_from_code(call, Code::Unknown, metadata.error.clone()));
        }
        Ok(())
    }
}
