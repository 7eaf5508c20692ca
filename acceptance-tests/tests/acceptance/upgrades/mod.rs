//! Upgrades of Talos and Kubernetes.

mod kills;
mod kubernetes;
mod talos_in_containers;
mod talos_in_place;
