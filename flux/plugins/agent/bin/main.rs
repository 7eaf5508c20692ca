//! The program `fdb-agent`: the library with FoundationDB's client.

mod client_library;

use std::process::ExitCode;

fn main() -> ExitCode {
    inferadb_agent::main(Box::new(client_library::Library::default()))
}
