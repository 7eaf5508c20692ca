//! The schema of machine configs: the fields of each Talos minor version and their types.
//!
//! The data is in `provider/talos/schema/fields.json`. The Go program next to it generates it from
//! Talos' own library. `fields.rs` reads the data, and `decode.rs` decodes documents with it.

mod decode;
mod fields;
pub(crate) mod formats;
mod meaning;
mod suggestions;

pub use decode::Problem;
pub(crate) use decode::{
    check_value, decode_again, decode_any, decode_document, type_meta, unknown_field,
};
pub(crate) use fields::{FieldType, PEM_TYPE_PREFIX, Schema};
pub(crate) use meaning::by_meaning;
