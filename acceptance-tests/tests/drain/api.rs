//! Requests to the API server, for the users and controllers of a test.

use serde_json::Value as Json;

/// Requests that are not part of a drain.
#[derive(Clone)]
pub(crate) struct Api {
    pub(crate) client: kube::Client,
    pub(crate) namespace: &'static str,
}

impl Api {
    /// Returns the URL path of an object or a collection in the namespace, such as `pods/NAME`.
    pub(crate) fn path(&self, path: &str) -> String {
        let root = if path.starts_with("poddisruptionbudgets") {
            "apis/policy/v1"
        } else {
            "api/v1"
        };
        format!("/{root}/namespaces/{}/{path}", self.namespace)
    }

    pub(crate) async fn list(&self, resource: &str) -> Result<Vec<Json>, kube::Error> {
        let list = self
            .send("GET", &self.path(resource), "json", &Json::Null)
            .await?;
        Ok(list["items"].as_array().cloned().unwrap_or_default())
    }

    pub(crate) async fn apply(&self, path: &str, object: &Json) -> Result<Json, kube::Error> {
        self.send(
            "PATCH",
            &format!("{path}?fieldManager=test"),
            "apply-patch+yaml",
            object,
        )
        .await
    }

    pub(crate) async fn patch(
        &self,
        path: &str,
        kind: &str,
        patch: &Json,
    ) -> Result<Json, kube::Error> {
        self.send("PATCH", path, &format!("{kind}+json"), patch)
            .await
    }

    pub(crate) async fn send(
        &self,
        method: &str,
        path: &str,
        content: &str,
        body: &Json,
    ) -> Result<Json, kube::Error> {
        let body = if body.is_null() {
            Vec::new()
        } else {
            body.to_string().into_bytes()
        };
        let request = http::Request::builder()
            .method(method)
            .uri(path)
            .header("content-type", format!("application/{content}"));
        self.client.request(request.body(body).unwrap()).await
    }
}
