//! An environment's file while `init` fills it in.
//!
//! `file` has the values, which start as those in `profiles`. `new_region` adds a region, with the
//! defaults of `locations` and `cidr_blocks`.

mod cidr_blocks;
mod file;
mod new_region;
mod profiles;

pub use file::Draft;
pub use new_region::NewRegion;
pub use profiles::Size;
