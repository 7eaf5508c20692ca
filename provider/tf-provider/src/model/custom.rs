//! Attribute types of a provider's own.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use super::{AttributeValue, invalid};
use crate::cty::{Cty, Type};
use crate::diagnostics::Diagnostic;
use crate::path::Path;

/// An attribute type that Terraform sees as another one, usually as a string.
///
/// Two values mean the same if they are equal after [`parse`](Self::parse) and
/// [`format`](Self::format). Plans and states then keep the user's spelling, whichever one the API
/// returns. IP addresses are such types.
///
/// ```
/// use tf_provider::CustomType;
///
/// /// A host name, whose case does not matter.
/// #[derive(Clone, Debug, PartialEq)]
/// struct Host(String);
///
/// impl CustomType for Host {
///     type Base = String;
///
///     fn parse(text: String) -> Result<Self, String> {
///         Ok(Self(text.to_lowercase()))
///     }
///
///     fn format(&self) -> String {
///         self.0.to_lowercase()
///     }
/// }
/// ```
pub trait CustomType: Clone + Send + Sync + 'static {
    /// The type in the schema.
    type Base: AttributeValue;

    /// Parses a value. The error is a message for the user. Leave out the value, which can be
    /// sensitive.
    fn parse(value: Self::Base) -> Result<Self, String>;

    /// Returns the canonical form.
    fn format(&self) -> Self::Base;
}

#[diagnostic::do_not_recommend]
impl<T: CustomType> AttributeValue for T {
    fn ty() -> Type {
        T::Base::ty()
    }

    fn from_cty(value: Cty, path: &Path) -> Result<Self, Diagnostic> {
        T::parse(T::Base::from_cty(value, path)?).map_err(|message| invalid(path, message))
    }

    fn to_cty(&self) -> Cty {
        self.format().to_cty()
    }
}

macro_rules! address {
    ($ty:ty, $advice:literal) => {
        impl CustomType for $ty {
            type Base = String;

            fn parse(text: String) -> Result<Self, String> {
                text.parse().map_err(|_| $advice.to_owned())
            }

            fn format(&self) -> String {
                self.to_string()
            }
        }
    };
}

address!(IpAddr, "Use an IP address, such as `192.0.2.1`.");
address!(Ipv4Addr, "Use an IPv4 address, such as `192.0.2.1`.");
address!(Ipv6Addr, "Use an IPv6 address, such as `2001:db8::1`.");
