//! AWS's error codes, grouped by what they mean.

/// Error codes for throttling: the SDKs' common list, and what EC2, Route 53 and S3 add to it.
pub(crate) const THROTTLING: &[&str] = &[
    "Throttling",
    "ThrottlingException",
    "ThrottledException",
    "RequestThrottledException",
    "RequestThrottled",
    "TooManyRequestsException",
    "ProvisionedThroughputExceededException",
    "TransactionInProgressException",
    "RequestLimitExceeded",
    "BandwidthLimitExceeded",
    "LimitExceededException",
    "PriorRequestNotComplete",
    "SlowDown",
    "EC2ThrottledException",
    "ConcurrentLimitExceededException",
];

/// Error codes for temporary failures. S3 returns `OperationAborted` and Route 53
/// `ConcurrentModification` while another change is in progress.
pub(crate) const TRANSIENT: &[&str] = &[
    "RequestTimeout",
    "RequestTimeoutException",
    "InternalError",
    "InternalFailure",
    "InternalServerError",
    "InternalServerException",
    "Unavailable",
    "ServiceUnavailable",
    "ServiceUnavailableException",
    "ServiceFailure",
    "OperationAborted",
    "ConcurrentModification",
];

/// Error codes for missing permissions.
pub(crate) const DENIED: &[&str] = &[
    "UnauthorizedOperation",
    "AccessDenied",
    "AccessDeniedException",
    "AllAccessDisabled",
    "NotAuthorized",
];

/// Error codes for rejected credentials, and the next step for each.
pub(crate) const REJECTED_CREDENTIALS: &[(&[&str], &str)] = &[
    (
        &[
            "RequestExpired",
            "RequestTimeTooSkewed",
            "RequestInTheFuture",
        ],
        "AWS rejects requests whose signature is more than a few minutes old: correct the clock \
         of this machine.",
    ),
    (
        &["ExpiredToken", "ExpiredTokenException"],
        "The session has expired: log in again with `aws login` or `aws sso login`, or extend the \
         session of the role.",
    ),
    (
        &[
            "SignatureDoesNotMatch",
            "InvalidSignatureException",
            "IncompleteSignature",
        ],
        "The secret key does not belong to this access key ID, the clock of this machine is \
         wrong, or a proxy changes requests.",
    ),
    (
        &[
            "AuthFailure",
            "InvalidAccessKeyId",
            "InvalidClientTokenId",
            "InvalidToken",
            "MissingAuthenticationToken",
            "UnrecognizedClientException",
        ],
        "AWS does not recognize these credentials: they were deleted or deactivated, belong to \
         another partition, or the account has not enabled this region. Use other credentials, or \
         enable the region.",
    ),
    (
        &["PendingVerification"],
        "AWS is still verifying this new account for this region. It sends an email when it is \
         done, usually within four hours.",
    ),
    (
        &["OptInRequired", "SubscriptionRequiredException"],
        "The account has not enabled this service or region: enable it in the AWS console and \
         wait a few minutes.",
    ),
    (
        &["Blocked"],
        "AWS has blocked the account: contact AWS Support.",
    ),
];

/// Error codes for machine types that the zone lacks, now or always.
pub(crate) const CAPACITY: &[&str] = &[
    "InsufficientInstanceCapacity",
    "InsufficientHostCapacity",
    "InsufficientCapacity",
    "Unsupported",
];

/// Refusals that a second apply does not get past: the code, a part of the message in lower case,
/// and the next step.
const ADVICE: &[(&str, &str, &str)] = &[
    (
        "InsufficientFreeAddressesInSubnet",
        "",
        "choose other `zones`, or delete unused network interfaces in the subnet",
    ),
    // aws-samples/eks-workshop-v2#1644.
    (
        "InvalidParameterCombination",
        "free tier",
        "the account is on the free plan, which only has small instance types. Upgrade it to the \
         paid plan in the Billing console",
    ),
    (
        "OperationNotPermitted",
        "creating load balancers",
        "AWS blocks load balancers in many new accounts. Ask AWS Support to enable them",
    ),
];

/// Returns the next step after a refusal, if it is known.
pub(crate) fn advice(code: &str, message: &str) -> Option<&'static str> {
    let message = message.to_lowercase();
    let mut rows = ADVICE.iter();
    let row = rows.find(|(own, words, _)| *own == code && message.contains(words));
    row.map(|(.., advice)| *advice)
}

/// Returns whether a code means an exhausted quota: `…LimitExceeded` on EC2, `TooMany…` on ELB and
/// Route 53, except for tags.
pub(crate) fn is_quota(code: &str) -> bool {
    code == "ServiceQuotaExceededException"
        || (code.ends_with("LimitExceeded") && !THROTTLING.contains(&code))
        || (code.starts_with("TooMany") && code != "TooManyTags" && !THROTTLING.contains(&code))
        || code.starts_with("MaxSpotInstanceCountExceeded")
}
