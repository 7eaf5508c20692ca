//! What is outside of the agent.

mod machine;
mod store;

use std::cell::RefMut;
use std::sync::Arc;

use clap::Parser as _;

use crate::cli::{Command, exit_code, run};
use crate::context::Context;
use crate::database::Database;
pub(super) use machine::{Machine, Program};
pub(super) use store::{Store, Stores, expand};

pub(super) struct Pod {
    pub(super) context: Context,
    pub(super) machine: Arc<Machine>,
    pub(super) stores: Stores,
}

impl Pod {
    /// Returns a pod that reaches the databases nyc1 and sfo1, with keys such as `stamp=A.1.nyc1
    /// lock=1`. Both have the same secret.
    pub(super) fn new(nyc1: &str, sfo1: &str) -> Self {
        let stores = Stores::default();
        for (name, keys) in [("nyc1", nyc1), ("sfo1", sfo1)] {
            stores
                .get(name)
                .add(&format!("region={name} secret=secret-of-the-data {keys}"));
        }
        Self::beside(stores)
    }

    pub(super) fn beside(stores: Stores) -> Self {
        let machine = Arc::new(Machine::default());
        let context = Context {
            host: machine.clone(),
            client: Box::new(stores.clone()),
        };
        Self {
            context,
            machine,
            stores,
        }
    }

    pub(super) fn store(&self, name: &str) -> RefMut<'_, Store> {
        self.stores.get(name)
    }

    pub(super) fn database<'a>(&'a self, name: &'a str) -> Database<'a> {
        Database::new(&self.context, name)
    }

    /// Runs the agent with arguments. Returns its exit code, and its output with its error.
    pub(super) async fn run(&self, arguments: &str) -> (u8, String) {
        let line = expand(&format!("fdb-agent {arguments}"));
        let command = Command::try_parse_from(line.split_whitespace()).unwrap();
        let code = Box::pin(run(&self.context, command))
            .await
            .unwrap_or_else(|error| {
                self.context.host.print(&format!("Error: {error:#}"));
                exit_code(&error)
            });
        (code, self.machine.take_log())
    }

    pub(super) async fn succeeds(&self, arguments: &str) -> String {
        let (code, output) = self.run(arguments).await;
        assert_eq!(code, 0, "{arguments}: {output}");
        output
    }

    pub(super) async fn fails(&self, arguments: &str, message: &str) {
        let (code, output) = self.run(arguments).await;
        assert!(
            code == 1 && output.contains(message),
            "{arguments}: {output}"
        );
    }
}
