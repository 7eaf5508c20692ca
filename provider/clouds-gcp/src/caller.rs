//! The email address that belongs to the credentials.

use clouds::{Error, Result};
use http::Method;

use crate::rest::Rest;

pub(crate) enum Caller {
    /// The service account that the credentials name. Google would not tell, because its tokens
    /// lack the scope `userinfo.email`.
    ServiceAccount(String),
    /// Google's OpenID Connect API knows the owner of the token, as for `hashicorp/google`.
    Token(Rest),
}

impl Caller {
    /// Returns `None` for a federated token, and for one without the scope `userinfo.email`.
    pub(crate) async fn email(&self) -> Result<Option<String>> {
        let api = match self {
            Self::ServiceAccount(email) => return Ok(Some(email.clone())),
            Self::Token(api) => api,
        };
        let request = api.request("userinfo.email", Method::GET, "userinfo");
        match request.send().await {
            Ok(user) => Ok(user["email"].as_str().map(str::to_owned)),
            Err(Error::Credentials { .. } | Error::Denied { .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }
}
