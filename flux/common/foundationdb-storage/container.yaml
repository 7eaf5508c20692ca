# libfdb_c reads these variables itself.
- op: add
  path: /spec/template/spec/containers/0/env/-
  value: { name: FDB_NETWORK_OPTION_EXTERNAL_CLIENT_DIRECTORY, value: /var/run/fdb-libraries }
- op: add
  path: /spec/template/spec/containers/0/env/-
  value: { name: FDB_TLS_CERTIFICATE_FILE, value: /var/run/fdb-tls/tls.crt }
- op: add
  path: /spec/template/spec/containers/0/env/-
  value: { name: FDB_TLS_KEY_FILE, value: /var/run/fdb-tls/tls.key }
- op: add
  path: /spec/template/spec/containers/0/env/-
  value: { name: FDB_TLS_CA_FILE, value: /var/run/fdb-tls/ca.crt }
- op: add
  path: /spec/template/spec/containers/0/env/-
  value: { name: FDB_TLS_VERIFY_PEERS, value: S.CN=fdb-server }
- op: add
  path: /spec/template/spec/containers/0/volumeMounts/-
  value: { name: fdb-libraries, mountPath: /var/run/fdb-libraries, readOnly: true }
- op: add
  path: /spec/template/spec/containers/0/volumeMounts/-
  value: { name: fdb-tls, mountPath: /var/run/fdb-tls, readOnly: true }
- op: add
  path: /spec/template/spec/containers/0/volumeMounts/-
  value: { name: fdb-cluster-file, mountPath: /var/run/fdb, readOnly: true }
