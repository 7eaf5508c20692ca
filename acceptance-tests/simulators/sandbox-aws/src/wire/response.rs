//! Responses and errors in the format of each service.

use bytes::Bytes;
use http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use sandbox_core::ledger::Fault;
use sandbox_core::xml::Element;
use serde_json::{Value as Json, json};

use super::request::Service;

/// Header with the error code of services that respond with JSON.
const ERROR_TYPE: &str = "x-amzn-errortype";

/// A response to a client.
#[derive(Clone, Debug)]
pub(crate) struct Response {
    pub(crate) status: StatusCode,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Bytes,
}

impl Response {
    /// Creates a response with an XML document.
    pub(crate) fn xml(element: &Element) -> Self {
        let mut headers = HeaderMap::new();
        headers.insert(
            http::header::CONTENT_TYPE,
            HeaderValue::from_static("text/xml;charset=UTF-8"),
        );
        Self {
            status: StatusCode::OK,
            headers,
            body: Bytes::from(element.document()),
        }
    }

    /// Creates a response with a JSON document.
    pub(crate) fn json(document: &Json) -> Self {
        let mut headers = HeaderMap::new();
        headers.insert(
            http::header::CONTENT_TYPE,
            HeaderValue::from_static("application/json"),
        );
        Self {
            status: StatusCode::OK,
            headers,
            body: Bytes::from(document.to_string()),
        }
    }

    pub(crate) fn is_ok(&self) -> bool {
        self.status.is_success()
    }

    /// Returns the body as a tree, or an empty element if it is not XML.
    pub(crate) fn tree(&self) -> Element {
        Element::parse(&self.body).unwrap_or_default()
    }

    /// Replaces the document.
    #[must_use]
    pub(crate) fn replaced(mut self, element: &Element) -> Self {
        self.body = Bytes::from(element.document());
        self
    }

    /// Returns the code in an error response.
    pub(crate) fn code(&self) -> String {
        if let Some(code) = self
            .headers
            .get(ERROR_TYPE)
            .and_then(|code| code.to_str().ok())
        {
            return code.to_owned();
        }
        let tree = self.tree();
        let error = if tree.name == "Error" {
            Some(&tree)
        } else {
            tree.all("Error").first().copied()
        };
        let code = error.map_or_default(|error| error.text_of("Code").to_owned());
        if code.is_empty() {
            format!("HTTP {}", self.status.as_u16())
        } else {
            code
        }
    }
}

/// An error of an AWS service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct AwsError {
    pub(crate) status: StatusCode,
    pub(crate) code: String,
    pub(crate) message: String,
}

impl AwsError {
    /// Creates an error with HTTP status 400.
    pub(crate) fn new(code: &str, message: impl Into<String>) -> Self {
        Self {
            status: StatusCode::BAD_REQUEST,
            code: code.to_owned(),
            message: message.into(),
        }
    }

    #[must_use]
    pub(crate) fn with_status(mut self, status: StatusCode) -> Self {
        self.status = status;
        self
    }

    /// Returns the error of a service for an injected fault.
    pub(crate) fn from_fault(fault: &Fault, service: Service) -> Self {
        match (fault, service) {
            (Fault::Throttle, Service::Ec2) => {
                Self::new("RequestLimitExceeded", "Request limit exceeded.")
                    .with_status(StatusCode::SERVICE_UNAVAILABLE)
            }
            (Fault::Throttle, Service::S3) => {
                Self::new("SlowDown", "Please reduce your request rate.")
                    .with_status(StatusCode::SERVICE_UNAVAILABLE)
            }
            (Fault::Throttle, Service::Ebs) => {
                Self::new("RequestThrottledException", "Rate exceeded")
            }
            (Fault::ServerError, Service::Ebs) => {
                Self::new("InternalServerException", "An internal error has occurred")
                    .with_status(StatusCode::INTERNAL_SERVER_ERROR)
            }
            (Fault::Throttle, _) => Self::new("Throttling", "Rate exceeded"),
            (Fault::ServerError, Service::Ec2) => {
                Self::new("InternalError", "An internal error has occurred")
                    .with_status(StatusCode::INTERNAL_SERVER_ERROR)
            }
            (Fault::ServerError, Service::S3) => Self::new(
                "InternalError",
                "We encountered an internal error. Please try again.",
            )
            .with_status(StatusCode::INTERNAL_SERVER_ERROR),
            (Fault::ServerError, _) => Self::new(
                "InternalFailure",
                "The request processing has failed because of an unknown error, exception or \
                 failure.",
            )
            .with_status(StatusCode::INTERNAL_SERVER_ERROR),
            (Fault::Refuse { code, message }, _) => {
                let denied = [
                    "UnauthorizedOperation",
                    "AccessDenied",
                    "AccessDeniedException",
                ]
                .contains(&code.as_str());
                let status = if denied {
                    StatusCode::FORBIDDEN
                } else {
                    StatusCode::BAD_REQUEST
                };
                Self::new(code, message.clone()).with_status(status)
            }
        }
    }

    /// Returns the error as a response in the JSON protocol.
    pub(crate) fn json(&self) -> Response {
        let mut response = Response::json(&json!({ "__type": self.code, "Message": self.message }));
        response.headers.extend(
            HeaderValue::from_str(&self.code)
                .ok()
                .map(|code| (HeaderName::from_static(ERROR_TYPE), code)),
        );
        Response {
            status: self.status,
            ..response
        }
    }

    /// Returns the error as a response of a service.
    pub(crate) fn response(&self, service: Service) -> Response {
        if matches!(
            service,
            Service::Budgets | Service::CostExplorer | Service::Ebs | Service::Ssm
        ) {
            return self.json();
        }
        let request_id = "5b0ca1e1-7d0c-4a53-9d51-5a4db0c5a4d8";
        let document = match service {
            Service::Ec2 => Element::new("Response")
                .node(
                    Element::new("Errors").node(
                        Element::new("Error")
                            .leaf("Code", &self.code)
                            .leaf("Message", &self.message),
                    ),
                )
                .leaf("RequestID", request_id),
            Service::S3 => Element::new("Error")
                .leaf("Code", &self.code)
                .leaf("Message", &self.message)
                .leaf("RequestId", request_id),
            _ => Element::new("ErrorResponse")
                .node(
                    Element::new("Error")
                        .leaf(
                            "Type",
                            if self.status.is_server_error() {
                                "Receiver"
                            } else {
                                "Sender"
                            },
                        )
                        .leaf("Code", &self.code)
                        .leaf("Message", &self.message),
                )
                .leaf("RequestId", request_id),
        };
        Response {
            status: self.status,
            ..Response::xml(&document)
        }
    }
}
