//! How many calls of each AWS service may run at once.

use tokio::sync::Semaphore;

/// An AWS service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Api {
    AutoScaling,
    Ebs,
    Ec2,
    Elb,
    Iam,
    Route53,
    S3,
    SecretsManager,
    ServiceQuotas,
    Sts,
}

/// Concurrent calls per service. Route 53 allows five requests per second and account; EC2's
/// buckets for mutating requests refill at five to ten per second.
pub(crate) struct ConcurrencyLimits {
    autoscaling: Semaphore,
    ebs: Semaphore,
    ec2: Semaphore,
    elb: Semaphore,
    iam: Semaphore,
    route53: Semaphore,
    s3: Semaphore,
    secrets_manager: Semaphore,
    service_quotas: Semaphore,
    sts: Semaphore,
}

impl ConcurrencyLimits {
    pub(crate) fn new() -> Self {
        Self {
            autoscaling: Semaphore::new(4),
            ebs: Semaphore::new(32),
            ec2: Semaphore::new(16),
            elb: Semaphore::new(8),
            iam: Semaphore::new(4),
            route53: Semaphore::new(4),
            s3: Semaphore::new(16),
            secrets_manager: Semaphore::new(4),
            service_quotas: Semaphore::new(2),
            sts: Semaphore::new(2),
        }
    }

    pub(crate) fn of(&self, api: Api) -> &Semaphore {
        match api {
            Api::AutoScaling => &self.autoscaling,
            Api::Ebs => &self.ebs,
            Api::Ec2 => &self.ec2,
            Api::Elb => &self.elb,
            Api::Iam => &self.iam,
            Api::Route53 => &self.route53,
            Api::S3 => &self.s3,
            Api::SecretsManager => &self.secrets_manager,
            Api::ServiceQuotas => &self.service_quotas,
            Api::Sts => &self.sts,
        }
    }
}
