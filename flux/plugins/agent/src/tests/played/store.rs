//! Databases in memory, with locks and conflicts.

use std::cell::{RefCell, RefMut};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Result, ensure};
use async_trait::async_trait;

use crate::context::client::{Access, Client, Pair, Transaction, Transient};

type Keys = BTreeMap<Vec<u8>, Vec<u8>>;
type Hook = Box<dyn FnMut(&mut Store)>;
type Write = Box<dyn FnOnce(&mut Keys)>;

/// Replaces `A.` and `B.` with two identities.
pub(crate) fn expand(text: &str) -> String {
    text.replace("A.", "00000000000000aa.")
        .replace("B.", "00000000000000bb.")
}

/// Spelled out again, because running databases have these keys.
fn bytes(name: &str) -> Vec<u8> {
    match name {
        "lock" => b"\xff/dbLocked".to_vec(),
        "recovery" => b"\xff/globals/lastEpochEnd".to_vec(),
        "replication_id" => b"\xff\x02/db-backup-agent/\x01tagname\x00\x01default\x00".to_vec(),
        "copy" => b"\xff\x02/sharedLogRangesConfig/backupLatestVersions/log-id".to_vec(),
        "status" => b"\xff\xff/status/json".to_vec(),
        "process" => b"\xff\xff/worker_interfaces/10.0.0.1:4500:tls".to_vec(),
        _ if name.starts_with("serverList/") => [b"\xff/", name.as_bytes()].concat(),
        "stamp" | "secret" | "heartbeat" | "version" | "echo-sfo1" => {
            format!("inferadb-deploy/{name}").into_bytes()
        }
        _ if name.contains('/') => name.as_bytes().to_vec(),
        _ => [b"\xff\x02/inferadb/", name.as_bytes()].concat(),
    }
}

#[derive(Default)]
pub(crate) struct Store {
    keys: Keys,
    pub(crate) version: u64,
    pub(crate) is_down: bool,
    pub(crate) hangs: bool,
    /// A transaction that reads a longer range is too old.
    pub(crate) max_range: Option<usize>,
    /// The keys that someone else sets just before the next commit.
    pub(crate) meanwhile: String,
    pub(crate) before_transaction: Option<Hook>,
}

impl Store {
    /// Sets keys such as `stamp=A.1.nyc1 lock=`. The name of a client's key has a slash.
    pub(crate) fn add(&mut self, keys: &str) {
        for (name, value) in keys
            .split_whitespace()
            .map(|it| it.split_once('=').unwrap())
        {
            self.set(name, &expand(value));
        }
    }

    pub(crate) fn set(&mut self, name: &str, value: &str) {
        match value {
            "" => self.keys.remove(&bytes(name)),
            _ => self.keys.insert(bytes(name), value.into()),
        };
    }

    pub(crate) fn get(&self, name: &str) -> Option<String> {
        let value = self.keys.get(&bytes(name))?;
        Some(String::from_utf8(value.clone()).unwrap())
    }

    pub(crate) fn is_locked(&self) -> bool {
        self.get("lock").is_some()
    }
}

/// A cluster file is the name of a store, or a file that begins with `NAME:`.
#[derive(Clone, Default)]
pub(crate) struct Stores(Rc<RefCell<BTreeMap<String, Store>>>);

impl Stores {
    pub(crate) fn get(&self, name: &str) -> RefMut<'_, Store> {
        RefMut::map(self.0.borrow_mut(), |it| {
            it.entry(name.to_owned()).or_default()
        })
    }
}

#[async_trait(?Send)]
impl Client for Stores {
    async fn begin(&self, file: &str, access: Access, _: Duration) -> Result<Box<dyn Transaction>> {
        let content = std::fs::read_to_string(file).unwrap_or_else(|_| file.to_owned());
        let name = content.split(':').next().unwrap().to_owned();
        if self.get(&name).hangs {
            return std::future::pending().await;
        }
        let mut store = self.get(&name);
        ensure!(!store.is_down, "the transaction has timed out");
        if let Some(mut hook) = store.before_transaction.take() {
            hook(&mut store);
            store.before_transaction = Some(hook);
        }
        ensure!(
            access == Access::Admin || !store.is_locked(),
            "the database is locked"
        );
        Ok(Box::new(Open {
            stores: self.clone(),
            snapshot: store.keys.clone(),
            version: store.version,
            max_range: store.max_range,
            name,
            reads: RefCell::new(
                (access == Access::Client)
                    .then(|| bytes("lock"))
                    .into_iter()
                    .collect(),
            ),
            writes: RefCell::default(),
        }))
    }
}

struct Open {
    stores: Stores,
    name: String,
    snapshot: Keys,
    version: u64,
    max_range: Option<usize>,
    reads: RefCell<Vec<Vec<u8>>>,
    writes: RefCell<Vec<Write>>,
}

#[async_trait(?Send)]
impl Transaction for Open {
    async fn version(&self) -> Result<u64> {
        Ok(self.version)
    }

    async fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.reads.borrow_mut().push(key.to_vec());
        Ok(self.snapshot.get(key).cloned())
    }

    async fn range(&self, begin: &[u8], end: &[u8], limit: usize) -> Result<Vec<Pair>> {
        let is_too_old = self.max_range.is_some_and(|max| limit > max);
        ensure!(
            !is_too_old,
            Transient("the transaction is too old".to_owned())
        );
        let pairs = self
            .snapshot
            .range(begin.to_vec()..end.to_vec())
            .take(limit);
        Ok(pairs
            .map(|(key, value)| (key.clone(), value.clone()))
            .collect())
    }

    fn set(&self, key: &[u8], value: &[u8]) {
        let (key, value) = (key.to_vec(), value.to_vec());
        self.writes
            .borrow_mut()
            .push(Box::new(move |keys| drop(keys.insert(key, value))));
    }

    fn clear(&self, key: &[u8]) {
        self.clear_range(key, &[key, b"\0"].concat());
    }

    fn clear_range(&self, begin: &[u8], end: &[u8]) {
        let range = begin.to_vec()..end.to_vec();
        let clear = move |keys: &mut Keys| keys.retain(|key, _| !range.contains(key));
        self.writes.borrow_mut().push(Box::new(clear));
    }

    async fn commit(self: Box<Self>) -> Result<i64> {
        let mut store = self.stores.get(&self.name);
        let meanwhile = std::mem::take(&mut store.meanwhile);
        store.add(&meanwhile);
        let is_same = |key| store.keys.get(key) == self.snapshot.get(key);
        let reads = self.reads.take();
        ensure!(
            reads.iter().all(is_same),
            Transient("a conflict".to_owned())
        );
        for write in self.writes.take() {
            write(&mut store.keys);
        }
        Ok(store.version.try_into()?)
    }
}
