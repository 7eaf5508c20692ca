package live

import (
	"errors"
	"flag"
	"io"
	"log"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

const (
	releasesGuide = "operate/releases.md"
	providerKind  = "ResourceSetInputProvider.fluxcd.controlplane.io"
)

var appPrograms = flag.String("app-programs", "", "absolute path of the folder with flux-operator, external-secrets and Vault, for TestApps")

// appScenario is a user's repository with the app `shop` in staging and in production.
type appScenario struct {
	*cluster // staging
	guide    guide
	source   *source
	registry *httptest.Server
	image    string
	// It puts the test's servers into the commands of a guide.
	servers *strings.Replacer
}

// TestApps follows the guides for releases and for Vault, with the real operators: docs/develop/testing.md
func TestApps(t *testing.T) {
	if *appPrograms == "" {
		t.Skip("`make test-apps` starts it")
	}
	a := appScenario{cluster: newAppCluster(t), registry: httptest.NewServer(registry.New(registry.Logger(log.New(io.Discard, "", 0))))}
	t.Cleanup(a.registry.Close)
	a.image = a.registry.Listener.Addr().String() + "/example/shop"
	environment := func(name, domain string) []string {
		return []string{"init", name, "--cloud=aws", "--region=us-east-1", "--account=123456789012", "--email=ops@example.com", "--components",
			"--domain=" + domain, "--git-url=" + gitURL, "--allowed-client-cidrs=10.0.0.0/8", "--admin-cidrs=192.0.2.0/24", "--no-lock", "--yes"}
	}
	root := a.generateRepository(func(string) {}, environment("staging", "staging.example.com"), environment("production", "example.com"))
	a.guide = a.newGuide(root)
	address := a.startVault()
	a.servers = strings.NewReplacer("ghcr.io/example/shop", a.image, "https://vault.example.com:8200", address, "inferadb init staging", "inferadb init staging --no-lock")
	a.follow(blocks(releasesGuide, "Define the app once")...)
	a.guide.edit("apps/base/shop/deployment.yaml", onAppNode)
	a.shell("flux inferadb create app blog --env=staging --image=example.com/blog:1 --user=1000")
	a.shell("flux inferadb init staging --set apps.blog.vault=true --set apps.shop.vault=true --set 'vault={url: " + address + "}' " +
		`--set "vault.certificate_authority=$(jq --raw-input --slurp . "$VAULT_CACERT")"`)

	a.readSettings(root, "staging-nyc1")
	a.startWithoutFlux()
	a.source = a.bootstrapWithOperator(root)
	a.pushImage("1.0.0")
	a.testVault()
	version := a.testFollowing()
	a.testPromotion(version)
	a.testOutages(version)
}

// newAppCluster returns a cluster that will get one real node.
func newAppCluster(t *testing.T) *cluster {
	c := newOfflineCluster(t)
	c.hasPods = false
	return c
}

func (a appScenario) shell(script string) {
	a.t.Helper()
	a.guide.run(a.t, a.servers.Replace(script))
}

func (a appScenario) follow(blocks ...[2]string) {
	a.t.Helper()
	for i := range blocks {
		blocks[i][1] = a.servers.Replace(blocks[i][1])
	}
	a.guide.follow(a.t, blocks...)
}

// bootstrapWithOperator is like bootstrap, but the real flux-operator creates Flux' objects.
func (c *cluster) bootstrapWithOperator(root string) *source {
	s := c.newSource(root, c.fluxInstance(root).at("spec", "sync"))
	c.copyRepository(root, s)
	s.publish()
	settings, state := settingsIn(filepath.Join(root, "flux/clusters", c.name))
	c.startOperator(*appPrograms, s, settings, state)
	c.playTerraform(s)
	return s
}

// startOperator installs the first ConfigMaps and the FluxInstance of a source, and runs the real flux-operator from a folder.
func (c *cluster) startOperator(programs string, s *source, configMaps ...object) {
	check(c.define("fluxcd.controlplane.io"))
	c.await("the operator's kinds are defined", c.definitionsAreEstablished)
	credentials := object{"username": []byte("git"), "password": []byte(s.password), "ca.crt": authority.pem}
	c.install("kubectl", newObject("v1", "Namespace", "", fluxNamespace, nil), newSecret(fluxNamespace, "sops-age"),
		newObject("v1", "Secret", fluxNamespace, fluxNamespace, object{"data": credentials}), c.fluxInstance(s.dir))
	c.install("kubectl", configMaps...)
	c.start("flux-operator", filepath.Join(programs, "flux-operator"), "--storage-path="+filepath.Join(programs, "flux-operator-data"),
		"--metrics-addr=0", "--health-addr=0", "--web-server-port=0", "--enable-leader-election=false")
	c.await("Flux is installed", func() error {
		return errors.Join(c.need(kustomizationKind, fluxNamespace, fluxNamespace),
			c.need("Deployment.apps", fluxNamespace, "source-controller"), c.need("Deployment.apps", fluxNamespace, "kustomize-controller"))
	})
	c.runControllers(c.list("Deployment.apps"))
}

// copyRepository gives a source the files of the user's repository.
func (c *cluster) copyRepository(root string, s *source) {
	for _, folder := range []string{"apps", "flux"} {
		check(os.RemoveAll(filepath.Join(s.dir, folder)))
		check(os.CopyFS(filepath.Join(s.dir, folder), os.DirFS(filepath.Join(root, folder))))
	}
	s.edit("flux/clusters/"+c.name+"/flux-system/flux-instance.yaml", gitURL, s.url)
}

// merge pushes the user's repository, and returns the commit.
func (c *cluster) merge(root string, s *source) string {
	c.copyRepository(root, s)
	return c.push(s)
}

func (c *cluster) awaitImage(image string) {
	c.t.Helper()
	tag := must(name.NewTag(strings.Split(image, "@")[0])).TagStr()
	c.await("shop runs "+image, func() error {
		deployment := c.get("Deployment.apps", "shop", "shop")
		running := named(deployment.list("spec", "template", "spec", "containers"), "shop").text("image")
		return errors.Join(expect(running == image, "it has %s", running), c.need(kustomizationKind, fluxNamespace, "app-shop", "Ready"),
			expect(deployment.number("status", "observedGeneration") == deployment.generation() && c.whyNotReady(deployment) == "", "it rolls out"),
			c.allAnswer(tag+" "+c.secretKey("shop")))
	})
}

// lookForTags does what five minutes would do.
func (a appScenario) lookForTags() {
	request := a.requestReconciliation(a.get(providerKind, fluxNamespace, "version-shop"))
	a.await("the operator has asked the registry", func() error {
		return expect(a.get(providerKind, fluxNamespace, "version-shop").text("status", "lastHandledReconcileAt") == request, "it has not")
	})
}

func (a appScenario) testFollowing() (version string) {
	a.t.Log("Without a matching tag, staging runs the version in Git.")
	const revision = "deployment.kubernetes.io/revision"
	before := a.get("Deployment.apps", "shop", "shop").annotation(revision)
	check(remote.Delete(must(name.NewTag(a.image + ":1.0.0"))))
	a.pushImage("0.9.0")
	a.follow(blocks(releasesGuide, "Let staging follow new tags")...)
	a.merge(a.guide.root, a.source)
	a.await("the root substitutes", func() error {
		return errors.Join(a.need(providerKind, fluxNamespace, "version-shop", "Ready"),
			expect(named(a.get(kustomizationKind, fluxNamespace, "app-shop").list("spec", "images"), "none") != nil, "it does not"))
	})
	a.awaitReady("")
	a.awaitImage(a.image + ":1.0.0")
	if a.get("Deployment.apps", "shop", "shop").annotation(revision) != before {
		a.t.Fatal("that change has started a rollout")
	}

	a.t.Log("A new tag arrives without a commit.")
	for _, tag := range []string{"1.9.0", "1.10.0"} {
		version = a.pushImage(tag)
		a.lookForTags()
		a.awaitImage(version)
	}
	return version
}

func (a appScenario) testPromotion(version string) {
	root := a.guide.root
	a.t.Log("Its digest reaches production, and a revert brings the old version back.")
	*logs += "-production"
	production := newAppCluster(a.t)
	*logs = strings.TrimSuffix(*logs, "-production")
	production.readSettings(root, "prod-nyc1")
	production.startWithoutFlux()
	production.startExternalSecrets()
	source := production.bootstrap(root)
	a.pushImage("1.0.0")
	a.startAppNode(production, "10.5.0.4")
	production.awaitReady("")
	production.awaitImage(a.image + ":1.0.0")
	production.startClient()

	a.shell("git add --all; git commit --quiet --message=Start")
	a.follow(blocks(releasesGuide, "Promote a version")...)
	a.shell("git diff; git commit --all --message=Promote")
	production.merge(root, source)
	production.awaitImage(version)
	a.shell("git revert --no-edit HEAD")
	production.merge(root, source)
	production.awaitImage(a.image + ":1.0.0")
	a.shell("git update-ref -d HEAD") // without a commit, `init` changes a cluster's folder as `apply` would
}

func (a appScenario) testOutages(version string) {
	a.t.Log("While the registry is down and Vault is sealed, a commit deploys, and new pods have the same version and secret.")
	secret := a.secretKey("shop")
	a.registry.Close()
	a.lookForTags()
	a.shell("vault operator seal")
	a.refresh("shop", "env", "False")
	a.shell("sed -i 's/cpu: 100m/cpu: 120m/' apps/base/shop/deployment.yaml")
	revision := a.merge(a.guide.root, a.source)
	a.await("the commit is applied", func() error {
		return expect(strings.HasSuffix(a.get(kustomizationKind, fluxNamespace, "app-shop").text("status", "lastAppliedRevision"), revision), "it is not")
	})
	a.awaitImage(version)
	if a.secretKey("shop") != secret {
		a.t.Fatal("the Secret has changed")
	}

	a.t.Log("Without `follows`, staging returns to the version in Git.")
	a.shell("flux inferadb init staging --set apps.shop.follows=null")
	a.merge(a.guide.root, a.source)
	a.awaitImage(a.image + ":1.0.0")
}
