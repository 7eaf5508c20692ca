//! What the simulated Google Cloud refuses. The provider's tests cannot show that, because the
//! provider avoids it.

mod compute;
mod services;

use std::io::Write as _;

use sandbox::gcp::{Config, Sandbox};
use serde_json::{Value as Json, json};
use test_support::versions::TALOS;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

struct Project(Sandbox);

impl Project {
    async fn start() -> Self {
        Self(
            Sandbox::start(Config {
                runs_nodes: false,
                ..Config::default()
            })
            .await
            .unwrap(),
        )
    }

    /// `call` is a method and a path.
    #[track_caller]
    fn accepts(&self, call: &str, body: &Json) -> Json {
        let (method, path) = call.split_once(' ').unwrap();
        self.0.call(method, path, body).unwrap()
    }

    #[track_caller]
    fn refuses(&self, call: &str, body: &Json, words: &str) {
        let (method, path) = call.split_once(' ').unwrap();
        let error = self.0.call(method, path, body).unwrap_err();
        assert!(error.contains(words), "{call}: {error}");
    }

    #[track_caller]
    fn get(&self, path: &str) -> Json {
        self.0.call("GET", path, &Json::Null).unwrap()
    }

    /// Sends a request through the server, where operations take time. Returns the whole response.
    async fn http(&self, call: &str, body: impl AsRef<[u8]>) -> String {
        let mut stream = TcpStream::connect(self.0.endpoint().trim_start_matches("http://"))
            .await
            .unwrap();
        let body = body.as_ref();
        let mut response = String::new();
        let head = format!(
            "{call} HTTP/1.0\r\nauthorization: Bearer ya29.sandbox\r\ncontent-length: {}\r\n\r\n",
            body.len()
        );
        stream
            .write_all(&[head.as_bytes(), body].concat())
            .await
            .unwrap();
        stream.read_to_string(&mut response).await.unwrap();
        response
    }

    /// Starts with the network `n`, the subnet `s` and the image `talos`.
    async fn with_network() -> Self {
        let project = Self::start().await;
        project.accepts(
            "POST global/networks",
            &json!({ "name": "n", "autoCreateSubnetworks": false }),
        );
        let subnet = json!({ "name": "s", "network": "global/networks/n", "ipCidrRange": project.0.vpc_cidr().to_string() });
        project.accepts("POST regions/us-east4/subnetworks", &subnet);
        project.accepts(
            "POST /storage/v1/b?project=inferadb-sandbox",
            &json!({ "name": "images" }),
        );
        let mut archive = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::none());
        write!(archive, "{TALOS} 0123 amd64").unwrap();
        project
            .http(
                "POST /upload/storage/v1/b/images/o?uploadType=media&name=a.tar.gz",
                archive.finish().unwrap(),
            )
            .await;
        let source = json!({ "source": "https://storage.googleapis.com/images/a.tar.gz" });
        project.accepts(
            "POST global/images",
            &json!({ "name": "talos", "rawDisk": source }),
        );
        project
    }
}
