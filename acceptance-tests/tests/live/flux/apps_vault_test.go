package live

import (
	"crypto/rand"
	"errors"
	"path/filepath"
	"strings"
	"time"
)

const (
	vaultGuide         = "operate/vault.md"
	externalSecretKind = "ExternalSecret.external-secrets.io"
)

// startVault starts a server with TLS, lets the guide's commands log in, and returns its URL.
func (a *appScenario) startVault() string {
	address, token := freeAddress(), rand.Text()
	folder := filepath.Dir(write(a.path("vault/empty"), nil))
	a.start("vault", filepath.Join(*appPrograms, "vault"), "server", "-dev-tls", "-dev-tls-cert-dir="+folder, "-dev-no-store-token",
		"-dev-listen-address="+address, "-dev-root-token-id="+token)
	a.guide.variables = append(a.guide.variables, "VAULT_ADDR=https://"+address, "VAULT_TOKEN="+token, "VAULT_CACERT="+folder+"/vault-ca.pem")
	a.guide.run(a.t, "ln -s "+filepath.Join(*appPrograms, "vault")+" "+a.path("shims")+`
		for _ in {1..100}; do vault kv put -mount=secret staging/blog/env SECRET_KEY=of-blog &>/dev/null && exit; sleep 0.2; done; exit 1`)
	return "https://" + address
}

func (c *cluster) secretKey(app string) string {
	return string(as[[]byte](c.fetch(entry{"Secret", app, "env"}).get("data", "SECRET_KEY")))
}

// refresh does what the interval of an ExternalSecret would do, and waits for that status of its condition `Ready`.
func (a appScenario) refresh(namespace, name, status string) {
	a.t.Helper()
	check(a.patch(a.get(externalSecretKind, namespace, name), object{"metadata": object{"annotations": object{"force-sync": time.Now().String()}}}))
	a.await("external-secrets has asked Vault", func() error {
		ready := a.get(externalSecretKind, namespace, name).condition("Ready")
		return expect(ready.text("status") == status, "%v", ready)
	})
}

func (a appScenario) testVault() {
	a.await("the cluster has the reviewer's token", func() error {
		token := a.get("Secret", "external-secrets", "vault-reviewer").get("data", "token")
		return errors.Join(a.need(kustomizationKind, fluxNamespace, "controllers", "Ready"), expect(token != nil, "it has none"))
	})
	a.follow(blocks(vaultGuide, "Connect the cluster")...)
	a.follow(blocks(vaultGuide, "Move an app")...)
	a.start("external-secrets", filepath.Join(*appPrograms, "external-secrets"), "--metrics-addr=0", "--live-addr=0")
	hasStoredValue := func() {
		a.t.Helper()
		file := a.path("stored")
		a.shell("vault kv get -mount=secret -field=SECRET_KEY staging/shop/env >" + file)
		a.await("the app has the value in Vault", func() error {
			value := as[[]byte](a.get("Secret", "shop", "env").get("data", "SECRET_KEY"))
			return expect(len(value) == 64 && string(value) == read(file), "it has another one")
		})
	}
	hasStoredValue()
	a.startAppNode(a.cluster, "10.5.0.3")
	a.awaitReady("")
	a.awaitImage(a.image + ":1.0.0")
	a.startClient()

	a.t.Log("The app gets a rotated value.")
	steps := blocks(vaultGuide, "Change a value")
	a.follow(steps[0])
	a.refresh("shop", "env", "True")
	hasStoredValue()
	a.follow(steps[1])
	a.awaitImage(a.image + ":1.0.0")

	a.t.Log("It cannot read the key of another app, although that app can.")
	if value := a.secretKey("blog"); value != "of-blog" {
		a.t.Fatalf("blog has %q", value)
	}
	a.install("test", newObject("external-secrets.io/v1", "ExternalSecret", "shop", "foreign", object{"spec": object{
		"secretStoreRef": object{"kind": "ClusterSecretStore", "name": "vault.inferadb.com"},
		"dataFrom":       []object{{"extract": object{"key": "staging/blog/env"}}},
	}}))
	a.await("Vault has refused", func() error {
		warning := a.lastWarning(a.get(externalSecretKind, "shop", "foreign"))
		return expect(strings.Contains(warning, "permission denied"), "the last warning is %q", warning)
	})
	a.shell("! kubectl -n shop get secret/foreign && kubectl -n shop delete externalsecret/foreign")
}
