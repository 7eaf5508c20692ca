//! Backups: `docs/operate/backups.md`.
//!
//! The `keeper` keeps one running, unless the database is `withheld`. `contents` lists a backup in
//! its bucket, and `reading` decodes and copies its files. `check`, `expiry` and `restore_test` are the jobs.

mod blocks;
pub(crate) mod check;
pub(crate) mod contents;
pub(crate) mod expiry;
pub(crate) mod keeper;
mod logs;
pub(crate) mod naming;
pub(crate) mod reading;
pub(crate) mod restore_test;
pub(crate) mod withheld;
