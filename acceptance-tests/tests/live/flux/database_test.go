package live

import (
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The names and addresses of the cluster with a database, which is a user's staging on DigitalOcean.
const (
	databaseEnvironment = "qa"
	databaseCluster     = "qa-nyc1"
	notesHost           = "notes.example.com"
	gitURL              = "https://git.example.com/deploy.git"
	bucketRegion        = "sfo3"
	bucketHost          = bucketRegion + ".digitaloceanspaces.com"
	digitalOceanTeam    = "11111111-1111-4111-8111-111111111111"
	bucketKey           = "backup"
	bucketAddress       = "10.5.0.8"
	loadBalancerAddress = "10.5.0.9"
	operatorGitAddress  = "127.0.0.1:5001" // as in testdata/database/sources.yaml
)

var (
	supplied     = flag.String("programs", "", "absolute path of the folder with the programs that no package has, for TestDatabase")
	agentProgram = flag.String("agent", "", "absolute path of fdb-agent, for TestDatabase")
)

// TestDatabase runs the example app on FoundationDB, with its operator and four kubelets: docs/develop/testing.md
func TestDatabase(t *testing.T) {
	if *supplied == "" {
		t.Skip("`make test-operator` starts it")
	}
	c := newOfflineCluster(t)
	root := c.generateDatabaseEnvironment(nil, "rate-limits")
	write(c.path("hosts"), fmt.Appendf(nil, "%s %s\n%s %s\n", bucketAddress, bucketHost, loadBalancerAddress, notesHost))

	first := c.startDatabasePlatform(c.databaseImages(filepath.Join(*repository, "examples/database-app/app.py")), "general")
	nodes := &pool{c: c}
	for range c.region.number("worker_pools", "database", "count") {
		nodes.grow()
	}
	nodes.playTerraform(root)
	c.rebootOnRequest(append([]*realNode{first}, nodes.nodes...))
	c.startLoadBalancer("443", "")
	addAddress(bucketAddress)
	clusterKey := c.writeSecrets(root, "notes", databaseSecrets(c.startBuckets(bucketAddress, bucketRegion, c.settings.text("FDB_BACKUP_BUCKET")), "nyc1"))
	c.bootstrapWithSecrets(root, c.publishDeployment(root), clusterKey)
	c.startACME([]string{notesHost})
	c.newUser(root)
	c.deployAndTest(root)
}

// generateDatabaseEnvironment returns a user's repository with the app `notes`. The commands run between `init` and `create app`.
func (c *cluster) generateDatabaseEnvironment(overlays []string, components string, commands ...[]string) string {
	create := []string{"create", "app", "notes", "--image=example.com/notes:1", "--port=8080", "--health=/ready", "--host=" + notesHost, "--database", "--user=65532"}
	first := []string{"init", databaseEnvironment, "--profile=staging", "--cloud=digitalocean", "--components=monitoring,foundationdb," + components,
		"--digitalocean-team=" + digitalOceanTeam, "--secret-recipients=" + c.newAgeKey("person.age"), "--git-url=" + gitURL,
		"--domain=example.com", "--allowed-client-cidrs=10.0.0.0/8", "--admin-cidrs=192.0.2.0/24", "--no-lock"}
	prepare := func(tree string) {
		addOverlays(tree, "staging", append([]string{"offline", "pebble", "database"}, overlays...)...)
	}
	root := c.generateRepository(prepare, slices.Concat([][]string{first}, commands, [][]string{create})...)
	c.readSettings(root, databaseCluster)
	return root
}

// startDatabasePlatform starts Kubernetes with a control-plane node that is also in a pool, and the stand-ins that the database needs.
func (c *cluster) startDatabasePlatform(images map[string]image, pool string) *realNode {
	node := c.startOffline(images, map[string]string{"external-secrets": suppliedFile("external-secrets-chart")})
	labels := object{controlPlaneRole: "", "inferadb.com/pool": pool, zoneLabel: c.region.text("region")}
	check(c.patch(c.get("Node", "", "node"), object{"metadata": object{"labels": labels}}))
	c.standIn("PersistentVolumeClaim", c.provision)
	c.standIn("ResourceSet.fluxcd.controlplane.io", c.copyConfigMaps)
	c.serveOperatorSource()
	return node
}

// databaseSecrets returns a new CA for the database, and the key of each region for the buckets.
func databaseSecrets(bucketSecret string, regions ...string) map[string]object {
	ca := newAuthority()
	key := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(ca.key))})
	secrets := map[string]object{"foundationdb-ca": {"certificate": ca.pem, "key": key}}
	for _, region := range regions {
		accounts := object{"@" + bucketHost: object{"api_key": bucketKey, "secret": bucketSecret}}
		secrets["bucket-"+region+"-backup"] = object{"credentials": encode(object{"accounts": accounts})}
	}
	return secrets
}

// publishDeployment pushes the repository in root to a Git server, which becomes its `origin`.
func (c *cluster) publishDeployment(root string) *source {
	origin := c.newSource(root, c.fluxInstance(root).at("spec", "sync"))
	origin.git(root, "add", "--all")
	origin.git(root, "checkout-index", "--all", "--force", "--prefix="+origin.dir+"/")
	origin.publish()
	origin.git(root, "remote", "add", "origin", gitURL)
	origin.git(root, "config", "url."+origin.dir+".insteadOf", gitURL)
	origin.git(root, "fetch", "origin", "main")
	origin.git(root, "symbolic-ref", "HEAD", "refs/heads/main")
	origin.git(root, "reset", "FETCH_HEAD")
	return origin
}

// bootstrapWithSecrets starts Flux with the key for the SOPS files.
func (c *cluster) bootstrapWithSecrets(root string, origin *source, clusterKey []byte) {
	c.bootstrapFrom(root, origin)
	c.install("kubectl", newObject("v1", "Secret", fluxNamespace, "secret-store-key", object{"data": object{"age.agekey": clusterKey}}))
}

// copyConfigMaps plays flux-operator for the ResourceSets that give apps the cluster file.
func (c *cluster) copyConfigMaps(set object) (err error) {
	for _, copied := range set.list("spec", "resources") {
		namespace, name, _ := strings.Cut(copied.annotation("fluxcd.controlplane.io/copyFrom"), "/")
		original := c.get("ConfigMap", namespace, name)
		if original == nil {
			err = errors.Join(err, c.need("ConfigMap", namespace, name))
		} else if string(encode(original["data"])) != string(encode(c.get("ConfigMap", copied.namespace(), copied.name())["data"])) {
			err = errors.Join(err, c.apply("flux-operator", merged(copied, pick(original, "data"))))
		}
	}
	ready := merged(condition("Ready", "ReconciliationSucceeded", "ReconciliationFailed", err), object{"observedGeneration": set.generation()})
	return errors.Join(err, c.setStatus(set, object{"conditions": []object{ready}}))
}

// serveOperatorSource plays GitHub, so that Flux assembles the operator's chart from its two sources.
func (c *cluster) serveOperatorSource() {
	s := &source{c: c, dir: c.path("github", "operator")}
	check(os.MkdirAll(s.dir, 0o700))
	check(exec.Command("cp", "--recursive", suppliedFile("fdb-operator-source/charts"), suppliedFile("fdb-operator-source/config"), s.dir).Run())
	s.git(s.dir, "init")
	s.sync = object{"ref": "refs/tags/" + preferredVersion("fdb_operator")}
	s.publish()
	serveHTTP(c.t, operatorGitAddress, gitBackend(filepath.Dir(s.dir)).ServeHTTP)
}

// startBuckets starts an S3 server with these buckets. It returns the secret of bucketKey.
func (c *cluster) startBuckets(address, region string, names ...string) string {
	certificate, key := authority.files(bucketHost)
	secret := rand.Text()
	for _, name := range names {
		check(os.MkdirAll(c.path("buckets", name), 0o700))
	}
	check(os.MkdirAll(c.path("versions"), 0o700))
	c.serve("versitygw", "--access="+bucketKey, "--secret="+secret, "--region="+region, "--port="+address+":443",
		"--cert="+write(c.path("bucket.crt"), certificate), "--key="+write(c.path("bucket.key"), key), "--quiet",
		"posix", "--versioning-dir="+c.path("versions"), c.path("buckets"))
	return secret
}

// newAgeKey writes a key into a file, and returns its public key.
func (c *cluster) newAgeKey(file string) string {
	must(c.run("age-keygen", "-o", file))
	return strings.TrimSpace(string(must(c.run("age-keygen", "-y", file))))
}

// writeSecrets writes the SOPS files that `flux inferadb bootstrap` would for one app, and returns the clusters' age key.
func (c *cluster) writeSecrets(root, app string, secrets map[string]object) []byte {
	person := strings.TrimSpace(string(must(c.run("age-keygen", "-y", "person.age"))))
	clusters, ofApp := c.newAgeKey("clusters.age"), c.newAgeKey("app.age")
	clusterKey := []byte(read(c.path("clusters.age")))
	notes := map[string]any{"cluster": clusters, "key-" + app: ofApp}
	encrypt := func(file, name string, data object, recipients string) {
		metadata := object{"annotations": object{"inferadb.com/note": notes[name]}}
		secret := newObject("v1", "Secret", "secret-store", name, object{"data": data, "metadata": metadata})
		write(filepath.Join(root, "secrets", c.settings.text("ENVIRONMENT")+file), must(c.run("sops", "--encrypt", "--encrypted-regex=^data$",
			"--age="+recipients, "--output-type=yaml", write(c.path("secret.json"), encode(secret)))))
	}
	encrypt(".cluster-key", "cluster", object{"key": clusterKey}, person)
	secrets["dns"] = object{"token": []byte("unused")}
	for _, region := range regionNames {
		for _, user := range []string{"copies", "etcd", "pv-" + app} {
			secrets["bucket-"+region+"-"+user] = object{"id": []byte("unused"), "secret": []byte("unused")}
		}
	}
	secrets["key-"+app] = object{"key": []byte(read(c.path("app.age")))}
	for name, data := range secrets {
		encrypt("/"+name+".yaml", name, data, person+","+clusters)
	}
	return clusterKey
}
