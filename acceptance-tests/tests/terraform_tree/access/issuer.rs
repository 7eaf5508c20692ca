//! An OpenID Connect issuer on loopback. It serves its keys, and signs any claims.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;

use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair as _};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use rustls::pki_types::PrivateKeyDer;
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use serde_json::{Value as Json, json};
use time::OffsetDateTime;

pub(super) const CLIENT_ID: &str = "kubernetes";

pub(super) struct Issuer {
    pub(super) url: String,
    /// Certificate of the server, as PEM.
    pub(super) certificate: String,
    key: EcdsaKeyPair,
}

impl Issuer {
    /// The server ends with the test's process.
    pub(super) fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("https://{}", listener.local_addr().unwrap());
        let identity = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        let tls_key = PrivateKeyDer::try_from(identity.signing_key.serialize_der()).unwrap();
        let tls = ServerConfig::builder()
            .with_no_client_auth()
            .with_single_cert(vec![identity.cert.der().clone()], tls_key)
            .map(Arc::new)
            .unwrap();

        let key = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).unwrap();
        let (x, y) = key.public_key().as_ref()[1..].split_at(32);
        let [x, y] = [x, y].map(|coordinate| URL_SAFE_NO_PAD.encode(coordinate));
        // One document serves as the discovery document and as the set of keys.
        let document = json!({
            "issuer": url,
            "jwks_uri": format!("{url}/keys"),
            "keys": [{ "kty": "EC", "crv": "P-256", "alg": "ES256", "x": x, "y": y }],
        });
        std::thread::spawn(move || {
            for connection in listener.incoming().flatten() {
                let _ = answer(connection, &tls, &document.to_string());
            }
        });
        Self {
            url,
            certificate: identity.cert.pem(),
            key,
        }
    }

    /// Returns an ID token. `claims` replace the defaults.
    pub(super) fn token(&self, claims: &Json) -> String {
        let mut all = json!({
            "iss": self.url,
            "aud": CLIENT_ID,
            "sub": "1",
            "exp": OffsetDateTime::now_utc().unix_timestamp() + 3600,
        });
        all.as_object_mut()
            .unwrap()
            .extend(claims.as_object().unwrap().clone());
        let signed = [json!({ "alg": "ES256" }), all]
            .map(|part| URL_SAFE_NO_PAD.encode(part.to_string()))
            .join(".");
        let signature = self.key.sign(&SystemRandom::new(), signed.as_bytes());
        format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature.unwrap()))
    }
}

fn answer(connection: TcpStream, tls: &Arc<ServerConfig>, body: &str) -> std::io::Result<()> {
    let mut stream = StreamOwned::new(ServerConnection::new(tls.clone()).unwrap(), connection);
    for line in BufReader::new(&mut stream).lines() {
        if line?.is_empty() {
            break;
        }
    }
    write!(
        stream,
        "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Type: application/json\r\n\
         Content-Length: {}\r\n\r\n{body}",
        body.len()
    )
}
