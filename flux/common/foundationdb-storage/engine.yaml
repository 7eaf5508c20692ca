# inferadb/engine, crates/inferadb-engine-config/src/lib.rs
- op: add
  path: /spec/template/spec/containers/0/env/-
  value: { name: INFERADB__ENGINE__STORAGE, value: foundationdb }
- op: add
  path: /spec/template/spec/containers/0/env/-
  value: { name: INFERADB__ENGINE__FOUNDATIONDB__CLUSTER_FILE, value: /var/run/fdb/cluster-file }
