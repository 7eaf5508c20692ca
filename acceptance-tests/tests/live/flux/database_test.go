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
	"strings"
	"testing"
)

// The names and addresses of the cluster with a database, which is a user's staging on DigitalOcean.
const (
	databaseEnvironment = "qa"
	databaseCluster     = "qa-nyc1"
	notesHost           = "notes.example.com"
	gitURL              = "https://git.example.com/deploy.git"
	bucketHost          = "sfo3.digitaloceanspaces.com"
	bucketKey           = "backup"
	bucketAddress       = "10.5.0.8"
	loadBalancerAddress = "10.5.0.9"
	operatorGitAddress  = "127.0.0.1:5001" // as in testdata/database/sources.yaml
)

var (
	supplied     = flag.String("programs", "", "absolute path of the folder with the programs that no package has, for TestDatabase")
	agentProgram = flag.String("agent", "", "absolute path of fdb-agent, for TestDatabase")
)

// TestDatabase runs the example app on FoundationDB, with its operator and four kubelets: docs/develop/testing-the-database.md
func TestDatabase(t *testing.T) {
	if *supplied == "" {
		t.Skip("`make test-operator` starts it")
	}
	c := newOfflineCluster(t)
	person := c.newAgeKey("person.age")
	root := c.generateRepository(func(tree string) { addOverlays(tree, "staging", "offline", "pebble", "database") },
		[]string{"init", databaseEnvironment, "--profile=staging", "--cloud=digitalocean", "--components=monitoring,rate-limits,foundationdb",
			"--digitalocean-team=11111111-1111-4111-8111-111111111111", "--secret-recipients=" + person, "--git-url=" + gitURL,
			"--domain=example.com", "--allowed-client-cidrs=10.0.0.0/8", "--admin-cidrs=192.0.2.0/24", "--no-lock"},
		[]string{"create", "app", "notes", "--image=example.com/notes:1", "--port=8080", "--health=/ready", "--host=" + notesHost, "--database", "--user=65532"})
	c.readSettings(root, databaseCluster)
	write(c.path("hosts"), fmt.Appendf(nil, "%s %s\n%s %s\n", bucketAddress, bucketHost, loadBalancerAddress, notesHost))

	nodes := []*realNode{c.startOffline(c.databaseImages(), map[string]string{"external-secrets": suppliedFile("external-secrets-chart")})}
	check(c.patch(c.get("Node", "", "node"), object{"metadata": object{"labels": object{controlPlaneRole: "", "inferadb.com/pool": "general"}}}))
	for i := range c.region.number("worker_pools", "database", "count") {
		nodes = append(nodes, c.startFurtherNode(fmt.Sprint("database-", i+1), fmt.Sprint("10.5.0.", i+3), "database",
			c.region.texts("worker_pools", "database", "taints")...))
	}
	for _, node := range c.list("Node") {
		check(c.patch(node, object{"metadata": object{"labels": object{zoneLabel: c.region.text("region")}}}))
	}
	c.rebootOnRequest(nodes)
	c.standIn("PersistentVolumeClaim", c.provision)
	c.standIn("ResourceSet.fluxcd.controlplane.io", c.copyConfigMaps)
	c.startLoadBalancer("443", "")
	c.serveOperatorSource()
	ca := newAuthority()
	account := object{"api_key": bucketKey, "secret": c.startBucket(c.settings.text("FDB_BACKUP_BUCKET"), c.region.text("backup_region"))}
	clusterKey := c.writeSecrets(root, person, "notes", map[string]object{
		"foundationdb-ca":    {"certificate": ca.pem, "key": pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(ca.key))})},
		"bucket-nyc1-backup": {"credentials": encode(object{"accounts": object{"@" + bucketHost: account}})},
	})
	c.bootstrapWithSecrets(root, clusterKey)
	c.startACME([]string{notesHost})
	c.deployAndTest(root)
}

// bootstrapWithSecrets starts Flux with the key for the SOPS files. The repository in root gets Flux' source as `origin`.
func (c *cluster) bootstrapWithSecrets(root string, clusterKey []byte) {
	origin := c.bootstrap(root, func(s *source) {
		for _, folder := range []string{"environments", "secrets"} {
			check(os.CopyFS(filepath.Join(s.dir, folder), os.DirFS(filepath.Join(root, folder))))
		}
	})
	c.install("kubectl", newObject("v1", "Secret", fluxNamespace, "secret-store-key", object{"data": object{"age.agekey": clusterKey}}))
	origin.git(root, "remote", "add", "origin", gitURL)
	origin.git(root, "config", "url."+origin.dir+".insteadOf", gitURL)
	origin.git(root, "fetch", "origin", "main")
	origin.git(root, "reset", "FETCH_HEAD")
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

// startBucket starts an S3 server with the backups' bucket. It returns the secret of bucketKey.
func (c *cluster) startBucket(name, region string) string {
	addAddress(bucketAddress)
	certificate, key := authority.files(bucketHost)
	secret := rand.Text()
	check(os.MkdirAll(c.path("buckets", name), 0o700))
	check(os.MkdirAll(c.path("versions"), 0o700))
	c.serve("versitygw", "--access="+bucketKey, "--secret="+secret, "--region="+region, "--port="+bucketAddress+":443",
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
func (c *cluster) writeSecrets(root, person, app string, secrets map[string]object) []byte {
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
	secrets["key-"+app] = object{"key": []byte(read(c.path("app.age")))}
	for name, data := range secrets {
		encrypt("/"+name+".yaml", name, data, person+","+clusters)
	}
	return clusterKey
}
