//! Compute Engine through Google's crate. [`calls`] sends requests and waits for operations.
//! [`kinds`] gives all kinds of objects the same methods, with which [`objects`] creates and
//! deletes them.

mod calls;
mod kinds;
mod objects;

pub(crate) use self::calls::{Compute, Location, change, pages, read};
pub(crate) use self::kinds::Kind;
pub(crate) use self::objects::{
    CACHED, FRESH, drift, is_like, last_segment, path_of, to_json, unsigned,
};
