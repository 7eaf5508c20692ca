//! The HTTP server of the tests. Start with [`serve`], or with [`TlsServer`] for HTTPS.
//!
//! A function answers each request. It may block, because each connection has one request and its
//! own thread. The test needs no async runtime.

#![allow(
    clippy::missing_panics_doc,
    clippy::unwrap_used,
    reason = "only for tests"
)]

mod connection;
pub mod git;
mod request;
mod response;
mod tls;

use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::thread;

pub use request::Request;
pub use response::Response;
pub use tls::TlsServer;

/// Serves HTTP on a free loopback port until the process ends. Returns the address.
pub fn serve(answer: impl Fn(&Request) -> Response + Send + Sync + 'static) -> SocketAddr {
    let (listener, address) = listen();
    thread::spawn(move || run(&listener, answer));
    address
}

/// Serves HTTP on a listener, and blocks forever.
pub fn run(listener: &TcpListener, answer: impl Fn(&Request) -> Response + Sync) {
    connection::serve_each(&mut listener.incoming().flatten(), None, &answer);
}

fn listen() -> (TcpListener, SocketAddr) {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
    let address = listener.local_addr().unwrap();
    (listener, address)
}
