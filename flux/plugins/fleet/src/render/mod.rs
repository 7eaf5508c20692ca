//! Turns one Kustomization or ResourceSet into objects. `sources` provides its files, and
//! `variables` the values to substitute.

pub(crate) mod kustomization;
pub(crate) mod resource_set;
pub(crate) mod sources;
pub(crate) mod variables;
