//! What plans and applies do about volumes, disruption budgets, holds, cordons and traffic.

mod budgets;
mod capacity;
mod etcd;
mod health_checks;
mod holds;
mod taints;
mod traffic;
mod volumes;
