//! Requests: their service, region, account, action and parameters.

use std::collections::BTreeMap;

use bytes::Bytes;
use http::{HeaderMap, Method};
use sandbox_core::hash::hex;
use sandbox_core::xml::Element;
use serde_json::{Map, Value as Json};

use super::parameters::{Parameters, decode_path};
use super::{ebs_actions, route53_actions, s3_actions};

/// Services with code of their own. Requests to `Other` services go to moto unchanged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) enum Service {
    AutoScaling,
    Budgets,
    CostExplorer,
    Ebs,
    Ec2,
    Elbv2,
    Iam,
    Ssm,
    Sts,
    S3,
    Route53,
    Other,
}

/// A parsed request.
#[derive(Clone, Debug)]
pub(crate) struct Request {
    pub(crate) service: Service,
    /// Name of the service in the signature.
    pub(crate) service_name: String,
    pub(crate) region: String,
    pub(crate) access_key: String,
    pub(crate) action: String,
    /// Parameters of the query protocols. Empty for REST.
    pub(crate) parameters: Parameters,
    /// Bucket and object key of S3.
    pub(crate) bucket: String,
    pub(crate) key: String,
    pub(crate) method: Method,
    /// Path and query. For S3 in path style.
    pub(crate) target: String,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Bytes,
}

/// Why a request is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum InvalidRequest {
    /// The request has no SigV4 signature.
    Unsigned,
    /// The query contains no action.
    NoAction,
}

impl Request {
    pub(crate) fn read(
        method: Method,
        target: &str,
        headers: HeaderMap,
        body: Bytes,
    ) -> Result<Self, InvalidRequest> {
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        let is_web_identity = || {
            body.windows(WEB_IDENTITY.len())
                .any(|part| part == WEB_IDENTITY.as_bytes())
        };
        let scope = Scope::read(&headers, query)
            .or_else(|| is_web_identity().then(Scope::without_credentials));
        let scope = scope.ok_or(InvalidRequest::Unsigned)?;
        let mut request = Self {
            service: scope.service(),
            service_name: scope.service.clone(),
            region: scope.region,
            access_key: scope.access_key,
            action: String::new(),
            parameters: Parameters::default(),
            bucket: String::new(),
            key: String::new(),
            method,
            target: target.to_owned(),
            headers,
            body,
        };
        match request.service {
            Service::S3 => request.read_s3(path, query),
            Service::Route53 => {
                route53_actions::name(&request.method, path).clone_into(&mut request.action);
            }
            Service::Ebs => {
                ebs_actions::name(&request.method, path).clone_into(&mut request.action);
            }
            Service::Budgets | Service::CostExplorer | Service::Ssm | Service::Other => {
                request.read_other();
            }
            _ => {
                let body = String::from_utf8_lossy(&request.body).into_owned();
                request.parameters = Parameters::parse(if body.is_empty() { query } else { &body });
                request
                    .parameters
                    .get("Action")
                    .ok_or(InvalidRequest::NoAction)?
                    .clone_into(&mut request.action);
            }
        }
        Ok(request)
    }

    fn read_s3(&mut self, path: &str, query: &str) {
        if self.headers.contains_key("x-amz-account-id")
            && let Some((action, bucket)) = s3_actions::on_tags(&self.method, &decode_path(path))
        {
            self.action = action.into();
            self.bucket = bucket.into();
            return;
        }
        let host = self
            .headers
            .get(http::header::HOST)
            .and_then(|host| host.to_str().ok())
            .unwrap_or_default();
        let host = host.rsplit_once(':').map_or(host, |(host, _)| host);
        // Virtual-hosted style: `BUCKET.localhost` or `BUCKET.127.0.0.1`.
        let virtual_bucket = host
            .strip_suffix(".localhost")
            .or_else(|| host.strip_suffix(".127.0.0.1"));
        if let Some(bucket) = virtual_bucket {
            let question = if query.is_empty() { "" } else { "?" };
            self.target = format!("/{bucket}{path}{question}{query}");
        }
        let path = self
            .target
            .split('?')
            .next()
            .unwrap_or_default()
            .trim_start_matches('/')
            .to_owned();
        let (bucket, key) = path.split_once('/').unwrap_or((&path, ""));
        self.bucket = decode_path(bucket);
        self.key = decode_path(key);
        s3_actions::name(&self.method, &self.bucket, &self.key, query, &self.headers)
            .clone_into(&mut self.action);
    }

    /// JSON protocols have the action in a header. Otherwise, uses the method and path.
    fn read_other(&mut self) {
        let header = self
            .headers
            .get("x-amz-target")
            .and_then(|target| target.to_str().ok());
        self.action = match header.and_then(|target| target.rsplit('.').next()) {
            Some(action) => action.to_owned(),
            None => match Parameters::parse(&String::from_utf8_lossy(&self.body)).get("Action") {
                Some(action) => action.to_owned(),
                None => format!("{} {}", self.method, self.target),
            },
        };
    }

    /// Whether the action only reads.
    pub(crate) fn is_read(&self) -> bool {
        ["Describe", "Get", "List", "Head"]
            .iter()
            .any(|verb| self.action.starts_with(verb))
    }

    /// Returns the parameters for the ledger. Hashes user data and omits the content of objects.
    pub(crate) fn detail(&self) -> Json {
        let mut detail = Map::new();
        detail.insert("Region".to_owned(), self.region.clone().into());
        for (key, value) in self.parameters.iter() {
            if key == "Action" || key == "Version" {
                continue;
            }
            let value = if key.ends_with("UserData") {
                digest(value.as_bytes())
            } else {
                value.to_owned()
            };
            detail.insert(key.to_owned(), value.into());
        }
        match self.service {
            Service::S3 => {
                detail.insert("Bucket".to_owned(), self.bucket.clone().into());
                if !self.key.is_empty() {
                    detail.insert("Key".to_owned(), self.key.clone().into());
                } else if !self.body.is_empty() {
                    detail.insert(
                        "Body".to_owned(),
                        String::from_utf8_lossy(&self.body).into(),
                    );
                }
            }
            Service::Ebs => {
                detail.insert("Path".to_owned(), self.target.clone().into());
            }
            Service::Route53 => {
                detail.insert("Path".to_owned(), self.target.clone().into());
                if !self.body.is_empty() {
                    detail.insert(
                        "Body".to_owned(),
                        String::from_utf8_lossy(&self.body).into(),
                    );
                }
            }
            _ => {}
        }
        Json::Object(detail)
    }

    /// Returns a hash of the parameters, except for the given keys.
    pub(crate) fn fingerprint(&self, without: &[&str]) -> String {
        let kept: BTreeMap<&str, &str> = self
            .parameters
            .iter()
            .filter(|(key, _)| !without.contains(key))
            .collect();
        digest(format!("{kept:?}").as_bytes())
    }

    /// Returns the body of a JSON protocol, or `Null` if it is not JSON.
    pub(crate) fn json(&self) -> Json {
        serde_json::from_slice(&self.body).unwrap_or_default()
    }

    /// Returns the body as a tree, or an empty element if it is not XML.
    pub(crate) fn tree(&self) -> Element {
        Element::parse(&self.body).unwrap_or_default()
    }
}

/// Returns `sha256:` and the hash in hex.
pub(crate) fn digest(bytes: &[u8]) -> String {
    format!("sha256:{}", hex(bytes))
}

/// Credential scope of SigV4: `KEY/DATE/REGION/SERVICE/aws4_request`.
struct Scope {
    access_key: String,
    region: String,
    service: String,
}

impl Scope {
    fn read(headers: &HeaderMap, query: &str) -> Option<Self> {
        let credential = match headers.get(http::header::AUTHORIZATION) {
            Some(header) => {
                let header = header.to_str().ok()?;
                let (_, rest) = header.split_once("Credential=")?;
                rest.split([',', ' ']).next()?.to_owned()
            }
            None => Parameters::parse(query).get("X-Amz-Credential")?.to_owned(),
        };
        let parts: Vec<&str> = credential.split('/').collect();
        let [access_key, _, region, service, _] = parts.as_slice() else {
            return None;
        };
        Some(Self {
            access_key: (*access_key).to_owned(),
            region: (*region).to_owned(),
            service: (*service).to_owned(),
        })
    }

    /// The scope of requests whose credentials are in their parameters.
    fn without_credentials() -> Self {
        Self {
            access_key: String::new(),
            region: "us-east-1".to_owned(),
            service: "sts".to_owned(),
        }
    }

    fn service(&self) -> Service {
        match self.service.as_str() {
            "autoscaling" => Service::AutoScaling,
            "budgets" => Service::Budgets,
            "ce" => Service::CostExplorer,
            "ssm" => Service::Ssm,
            "ebs" => Service::Ebs,
            "ec2" => Service::Ec2,
            "elasticloadbalancing" => Service::Elbv2,
            "iam" => Service::Iam,
            "sts" => Service::Sts,
            "s3" => Service::S3,
            "route53" => Service::Route53,
            _ => Service::Other,
        }
    }
}

/// The only action that needs no signature.
pub(crate) const WEB_IDENTITY: &str = "AssumeRoleWithWebIdentity";
