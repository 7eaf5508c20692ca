//! Clusters on machines that already exist. `lab` has the machines and their configuration.

mod adoption;
mod inventory;
mod lab;
mod lifecycle;
mod safety;
mod settings;
