//! The commands of `flux inferadb` that work on running clusters and cloud accounts.
