//! Runs Python scripts that use boto3, without the second that it takes to load.

use std::collections::BTreeMap;
use std::io;

use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::fork_server::SCRIPTS as SERVER;
use super::{Error, LIMIT};

/// Runs a script with these additional environment variables, and returns what it printed.
pub async fn run_script(script: &str, env: &[(String, String)]) -> Result<String, Error> {
    let env: BTreeMap<_, _> = env.iter().cloned().collect();
    let mut connection = SERVER.connect().await?;
    let exchange = async {
        connection
            .write_all(format!("{}\n", json!({ "script": script, "env": env })).as_bytes())
            .await?;
        let mut answer = Vec::new();
        tokio::time::timeout(LIMIT, connection.read_to_end(&mut answer)).await??;
        Ok::<Result<String, String>, io::Error>(serde_json::from_slice(&answer)?)
    };
    exchange
        .await
        .map_err(|source| SERVER.error(source))?
        .map_err(Error::Script)
}
