//! What plans and applies do about volumes, disruption budgets, cordons and traffic.

mod budgets;
mod capacity;
mod etcd;
mod health_checks;
mod taints;
mod traffic;
mod volumes;
