//! The services of AWS. Each forwards requests to moto and corrects the responses, or answers them
//! itself.
//!
//! They add what moto lacks: client tokens, limits, dependencies between resources, state changes
//! that take time, and eventual consistency. A service uses another only as AWS does, and never
//! both ways: Auto Scaling launches instances of EC2.

pub(crate) mod autoscaling;
pub(crate) mod budgets;
pub(crate) mod classic_elb;
pub(crate) mod cost_explorer;
pub(crate) mod ebs;
pub(crate) mod ec2;
pub(crate) mod elbv2;
pub(crate) mod iam;
pub(crate) mod inventory;
pub(crate) mod permissions;
pub(crate) mod route53;
pub(crate) mod s3;
pub(crate) mod service_quotas;
pub(crate) mod ssm;
pub(crate) mod sts;
