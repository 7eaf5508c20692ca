//! The agent with played databases and programs. `make test-database` runs it with real ones, and
//! `recordings` has answers of FoundationDB 7.3.79.

mod backup_jobs;
mod backups;
mod buckets;
mod comparisons;
mod fencing;
mod gate;
mod holder;
mod played;
mod replication;
mod s3;
mod status;
mod steps;
mod withheld;
