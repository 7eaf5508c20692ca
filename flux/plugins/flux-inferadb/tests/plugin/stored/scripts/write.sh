#!/bin/sh
# Writes the repository with the name $1 into the current folder, as a user of $PLUGIN would, with the release $RELEASE.
# When the docs of apps get a feature, use it here, so that the next frozen format has it.
set -eu

init() { "$PLUGIN" init --no-lock --yes "$@" >/dev/null; }
new() { init --set "release=$RELEASE" "$@"; }
new_on_cloud() { new --git-url https://git.example.com/deploy.git --allowed-client-cidrs 203.0.113.0/24 "$@"; }
create() { "$PLUGIN" create app --image ghcr.io/stefanprodan/podinfo:6.9.0 --port 9898 "$@" >/dev/null; }
# Whether `create app` has an option.
has() { "$PLUGIN" create app --help | grep -q -e "^ *$1\b"; }

# Adds standard input to the app in the folder $1, as the file $2.
add() {
  cat >"$1/$2"
  sed -i "s/^resources:\$/&\n  - $2/; s/^resources: \[/&$2, /" "$1/kustomization.yaml"
}

# Gives the app in the folder $1 a claim, a variable and an alert.
add_own_objects() {
  add "$1" own.yaml <<'END'
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: uploads }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 20Gi } }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: settings }
data:
  bucket: uploads-${REGION}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: { name: restarts }
spec:
  groups:
    - name: shop
      rules:
        - alert: ShopRestarts
          expr: increase(kube_pod_container_status_restarts_total{namespace="shop"}[15m]) > 3
          labels: { severity: critical }
          annotations: { summary: The shop keeps restarting. }
END
}

# Lets the app `shop` in the folder $1 read the key $2 of its store.
add_external_secret() {
  add "$1" secret.yaml <<END
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: { name: web }
spec:
  secretStoreRef: { kind: ClusterSecretStore, name: apps-shop }
  data:
    - secretKey: message
      remoteRef: { key: $2, property: message }
END
}

case $1 in
  production-on-digitalocean)
    new_on_cloud production --cloud digitalocean --domain example.test --components monitoring,canaries --set alerts.webhook=true \
      --admin-cidrs 203.0.113.7/32 --digitalocean-team 00000000-4a17-4e24-8b7c-20ca6c9fc25b \
      --secret-recipients age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p
    if has --postgres; then
      init production --with postgres
      create shop --host example.test --host www.example.test --health /readyz --canary --postgres --secret SECRET_KEY
      create files --host files.example.org --volume /data --user 1000
      init production --set apps.shop.substitute=true --set apps.shop.quota.storage_gib=200
    else
      create shop --host example.test --host www.example.test --health /readyz
      add_external_secret apps/production/shop apps-shop
    fi
    add_own_objects apps/production/shop
    mkdir -p patches/production
    cat >patches/production/controllers.yaml <<'END'
- target: { kind: Namespace, name: monitoring }
  patch: |
    - op: add
      path: /metadata/labels/team
      value: platform
END
    sed -i 's/^apps:$/# A comment of the user.\n&/' environments/production.yaml
    init production
    ;;
  inferadb-on-aws)
    new_on_cloud production --region us-east-1 --account 123456789012 --email ops@example.com --domain example.test --size small \
      --image-repository ghcr.io/example --image-signer https://github.com/example/sign --ci none
    init production --region us-west-2
    create shop --host shop.example.test
    add_external_secret apps/production/shop web
    create ledger --host ledger.example.test --database
    init production --set 'accepted_risks=[pages-nobody, shared-database]' \
      --set 'accepted_bugs=[denies-granted-access, allows-revoked-access]'
    ;;
  trial-on-gcp)
    new_on_cloud trial --cloud gcp --region europe-west3 --gcp-project example-trial --gcp-project-number 111111111111 \
      --email ops@example.com --admin-cidrs 203.0.113.7/32 --domain example.test --components monitoring --ci github
    create shop --host shop.example.test
    add_external_secret apps/trial/shop apps_shop_web
    if has --egress; then
      create billing --host billing.example.test --egress api.example.com
      init trial --set vault.url=https://vault.example.com:8200 --set apps.billing.vault=true \
        --set 'apps.billing.follows={image: ghcr.io/stefanprodan/podinfo, semver: ">=6.0.0"}'
    fi
    ;;
  dev-on-docker)
    new dev --components monitoring
    create shop --host shop.localhost
    add_own_objects apps/dev/shop
    ;;
esac
