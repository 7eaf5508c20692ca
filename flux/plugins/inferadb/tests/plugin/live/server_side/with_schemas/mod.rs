//! The tests. All need the definitions of other projects.

mod admission_policies;
mod faults;
mod objects;
