//! Clusters on machines that already exist. `lab` has the machines and their configuration.

mod adoption;
mod lab;
mod lifecycle;
mod records;
mod safety;
mod settings;
