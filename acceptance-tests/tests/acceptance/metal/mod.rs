//! Clusters on machines that already exist. `lab` has the machines and their configuration.

mod adoption;
mod flux;
mod images;
mod inventory;
mod lab;
mod lifecycle;
mod moves;
mod safety;
mod settings;
mod volumes;
