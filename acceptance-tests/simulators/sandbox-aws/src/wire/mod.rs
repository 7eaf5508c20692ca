//! What goes over the wire: requests, responses and their formats. Nothing here knows the cloud's
//! state.

pub(crate) mod ebs_actions;
pub(crate) mod paging;
pub(crate) mod parameters;
pub(crate) mod request;
pub(crate) mod response;
pub(crate) mod route53_actions;
pub(crate) mod s3_actions;
pub(crate) mod tags;
pub(crate) mod wildcards;
