//! Sends requests to an API server through `kubectl proxy`, which authenticates them.

use std::cell::RefCell;
use std::collections::HashMap;
use std::io::{Read as _, Write as _};
use std::os::unix::net::UnixStream;
use std::path::PathBuf;

use serde_json::Value;

/// A client for the proxy's socket.
pub(crate) struct Api {
    socket: PathBuf,
    /// A header line, or nothing for the administrator.
    impersonation: String,
    /// The resource lists of API versions.
    resources: RefCell<HashMap<String, Value>>,
}

pub(crate) struct Resource {
    plural: String,
    namespaced: bool,
}

pub(crate) struct Response {
    status: u16,
    pub(crate) body: Value,
}

impl Response {
    /// Returns the error message if the request failed.
    pub(crate) fn check(&self) -> Result<(), String> {
        if (200..300).contains(&self.status) {
            Ok(())
        } else {
            Err(self.message())
        }
    }

    pub(crate) fn message(&self) -> String {
        self.body["message"].as_str().map_or_else(
            || format!("{} {}", self.status, self.body),
            ToOwned::to_owned,
        )
    }
}

impl Api {
    pub(crate) fn new(socket: PathBuf) -> Self {
        Self {
            socket,
            impersonation: String::new(),
            resources: RefCell::default(),
        }
    }

    /// Returns a client with the rights of the service account `NAMESPACE:NAME`.
    pub(crate) fn as_account(&self, account: &str) -> Self {
        Self {
            impersonation: format!("Impersonate-User: system:serviceaccount:{account}\r\n"),
            ..Self::new(self.socket.clone())
        }
    }

    pub(crate) fn get(&self, path: &str) -> Response {
        self.send("GET", path, "application/json", "")
            .unwrap_or_else(|error| Response {
                status: 0,
                body: error.into(),
            })
    }

    /// Returns the resource of a kind, if the server serves it.
    pub(crate) fn resource(&self, version: &str, kind: &str) -> Option<Resource> {
        let find = |list: &Value| {
            let mut resources = list["resources"].as_array()?.iter();
            let resource = resources.find(|one| {
                one["kind"] == kind && one["name"].as_str().is_some_and(|name| !name.contains('/'))
            })?;
            Some(Resource {
                plural: resource["name"].as_str()?.to_owned(),
                namespaced: resource["namespaced"] == true,
            })
        };
        if let Some(resource) = self.resources.borrow().get(version).and_then(find) {
            return Some(resource);
        }
        let root = if version.contains('/') { "apis" } else { "api" };
        let list = self.get(&format!("/{root}/{version}")).body;
        let resource = find(&list);
        self.resources.borrow_mut().insert(version.to_owned(), list);
        resource
    }

    /// Applies an object server-side. Unknown fields are errors.
    pub(crate) fn apply(&self, object: &Value, query: &str) -> Result<(), String> {
        let name = object["metadata"]["name"]
            .as_str()
            .ok_or("the object has no name")?;
        let path = format!("{}/{name}", self.collection(object)?);
        let query =
            format!("fieldManager=kustomize-controller&force=true&fieldValidation=Strict{query}");
        self.send(
            "PATCH",
            &format!("{path}?{query}"),
            "application/apply-patch+yaml",
            &object.to_string(),
        )
        .and_then(|response| response.check())
    }

    pub(crate) fn delete(&self, object: &Value) -> Result<(), String> {
        let name = object["metadata"]["name"].as_str().unwrap_or_default();
        let path = format!("{}/{name}", self.collection(object)?);
        self.send("DELETE", &path, "application/json", "")?.check()
    }

    /// Sends a merge patch, and returns the changed object.
    pub(crate) fn patch(&self, path: &str, patch: &Value) -> Result<Value, String> {
        let response = self.send(
            "PATCH",
            path,
            "application/merge-patch+json",
            &patch.to_string(),
        )?;
        response.check().map(|()| response.body)
    }

    /// Creates an object in a dry run. Unknown fields are errors.
    pub(crate) fn create(&self, object: &Value) -> Result<(), String> {
        self.admit(object).map(drop)
    }

    /// Like `create`, but returns the object as the server would store it.
    pub(crate) fn admit(&self, object: &Value) -> Result<Value, String> {
        let path = format!(
            "{}?dryRun=All&fieldValidation=Strict",
            self.collection(object)?
        );
        let response = self.send("POST", &path, "application/json", &object.to_string())?;
        response.check().map(|()| response.body)
    }

    fn collection(&self, object: &Value) -> Result<String, String> {
        let version = object["apiVersion"].as_str().unwrap_or_default();
        let kind = object["kind"].as_str().unwrap_or_default();
        let resource = self
            .resource(version, kind)
            .ok_or_else(|| format!("unknown kind {kind} in {version}"))?;
        let root = if version.contains('/') { "apis" } else { "api" };
        Ok(match object["metadata"]["namespace"].as_str() {
            Some(namespace) if resource.namespaced => format!(
                "/{root}/{version}/namespaces/{namespace}/{}",
                resource.plural
            ),
            _ => format!("/{root}/{version}/{}", resource.plural),
        })
    }

    /// Sends a request with HTTP 1.0, so that the end of the connection is the end of the response.
    fn send(
        &self,
        method: &str,
        path: &str,
        content: &str,
        body: &str,
    ) -> Result<Response, String> {
        let head = format!(
            "{method} {path} HTTP/1.0\r\nHost: localhost\r\nAccept: application/json\r\n\
             Content-Type: {content}\r\n{}",
            self.impersonation
        );
        let mut response = String::new();
        let mut exchange = || {
            let mut stream = UnixStream::connect(&self.socket)?;
            write!(stream, "{head}Content-Length: {}\r\n\r\n{body}", body.len())?;
            stream.read_to_string(&mut response)
        };
        exchange().map_err(|error| format!("{method} {path}: {error}"))?;
        let status = response
            .split(' ')
            .nth(1)
            .and_then(|status| status.parse().ok());
        let (status, (_, body)) = status
            .zip(response.split_once("\r\n\r\n"))
            .ok_or_else(|| format!("{method} {path}: {response}"))?;
        Ok(Response {
            status,
            body: serde_json::from_str(body).unwrap_or_else(|_| body.into()),
        })
    }
}
