# For `envFrom`. libfdb_c reads these variables itself.
apiVersion: v1
kind: ConfigMap
metadata:
  name: foundationdb
  namespace: ${APP}
data:
  FDB_CLUSTER_FILE: /var/run/fdb/cluster-file
  FDB_NETWORK_OPTION_EXTERNAL_CLIENT_DIRECTORY: /var/run/fdb-libraries
  FDB_TLS_CA_FILE: /var/run/fdb-tls/ca.crt
  FDB_TLS_CERTIFICATE_FILE: /var/run/fdb-tls/tls.crt
  FDB_TLS_KEY_FILE: /var/run/fdb-tls/tls.key
  FDB_TLS_VERIFY_PEERS: S.CN=fdb-server
  LD_LIBRARY_PATH: /var/run/fdb-libraries/primary
