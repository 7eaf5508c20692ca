//! An environment's file while `init` fills it in.
//!
//! `file` has the values, which start as those in `profiles`. `new_region` adds a region, with the
//! defaults of `locations`, `cidr_blocks` and `machine_types`.

mod cidr_blocks;
mod file;
mod machine_types;
mod new_app;
mod new_region;
mod profiles;

pub use file::Draft;
pub use new_app::NewApp;
pub use new_region::NewRegion;
pub use profiles::Size;
