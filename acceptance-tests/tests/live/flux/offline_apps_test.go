package live

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"k8s.io/client-go/tools/clientcmd"
)

// The addresses of Pebble and of the API for DNS challenges, as in testdata/pebble/configs.yaml.
const (
	acmeAddress       = "127.0.0.1:14000"
	challengesAddress = "127.0.0.1:14001"
	acmeRootAddress   = "127.0.0.1:14002"
)

// The server of the zone in testdata/node/Corefile. Pods and cert-manager ask the resolver on the node.
const nameServerAddress = "10.5.0.1"

// With testdata/apps/host.yaml, cert-manager renews each certificate after two minutes, and so throughout all scenarios.
const certificateLifetime = time.Hour

var hostsOfApps = map[string][]string{
	"shop": {"shop.localhost", "store.localhost"},
	"blog": {"*.blog.localhost"},
}

// generateRepository publishes the working tree as a release, after `prepare` has changed its copy. It then runs a new user's
// commands, and returns their repository.
func (c *cluster) generateRepository(prepare func(tree string), commands ...[]string) string {
	tree := c.newSource(*repository, object{"kind": "OCIRepository", "ref": "release"})
	prepare(tree.dir)
	digest := tree.publish()
	release := object{
		"version": "1.0.0", "oci": tree.url, "digest": "sha256:" + digest,
		"git": "https://git.example.com/deploy.git", "commit": strings.TrimSpace(tree.git(tree.dir, "rev-parse", "HEAD")),
	}
	// The installer leaves these two files.
	write(c.path("installed", "release.json"), encode(release))
	*plugin = write(c.path("installed", "flux-inferadb"), must(os.ReadFile(*plugin)))
	check(os.Chmod(*plugin, 0o700))

	root := c.path("deployment")
	tree.git(c.dir, "init", root)
	c.t.Setenv("FLUX_INFERADB_CACHE", c.path("cache"))
	for _, args := range commands {
		if output, err := exec.Command(*plugin, append(args, "--repo", root)...).CombinedOutput(); err != nil {
			c.t.Fatalf("flux inferadb %v: %v: %s", args, err, output)
		}
	}
	fmt.Println("deployment:", root)
	return root
}

func (c *cluster) generateApps() string {
	commands := [][]string{{"init", "dev", "--components=monitoring,canaries", "--no-lock"}} // it proposes the CIDR blocks of our dev
	commands = append(commands, initCloudEnvironment)
	for app, hosts := range hostsOfApps {
		args := []string{"create", "app", app, "--image=example.com/caddy:1", "--port=8080", "--health=/ready", "--user=65532", "--canary"}
		for _, host := range hosts {
			args = append(args, "--host", host)
		}
		commands = append(commands, append(slices.Clone(args), "--env=dev"), append(args, "--env=trial"))
	}
	root := c.generateRepository(func(tree string) { prepareTree(tree, "paging", "offline", "stand-ins", "apps", "pebble") }, commands...)
	useCertificatesOfCloud(root)
	for _, path := range yamlFiles(filepath.Join(root, "apps")) {
		write(path, []byte(shortened(read(path))))
	}
	return root
}

// startACME starts Pebble, and cert-manager with the values of its release and of these patches. It plays the DNS provider acme-dns.
func (c *cluster) startACME(hosts []string, patches ...string) {
	accounts := object{}
	for _, host := range hosts {
		name := strings.TrimPrefix(host, "*.")
		accounts[name] = object{"subdomain": name}
	}
	var mutex sync.Mutex
	var records []string
	serveHTTP(c.t, challengesAddress, func(w http.ResponseWriter, r *http.Request) {
		var challenge struct{ Subdomain, Txt string }
		check(json.NewDecoder(r.Body).Decode(&challenge))
		// The name server is late, so cert-manager's first check finds nothing.
		time.AfterFunc(3*time.Second, func() {
			mutex.Lock()
			defer mutex.Unlock()
			if c.ctx.Err() == nil {
				records = append(records, fmt.Sprintf("_acme-challenge.%s. 1 TXT %q\n", challenge.Subdomain, challenge.Txt))
				c.writeChallenges(records)
			}
		})
	})

	certificate, key := authority.files("127.0.0.1")
	config := object{
		"listenAddress": acmeAddress, "managementListenAddress": acmeRootAddress, "httpPort": 80,
		"certificate": write(c.path("pebble.crt"), certificate), "privateKey": write(c.path("pebble.key"), key),
		"profiles": object{"default": object{"validityPeriod": certificateLifetime.Seconds()}},
	}
	c.serve("pebble", "-config", write(c.path("pebble.json"), encode(object{"pebble": config})), "-dnsserver", nameServerAddress+":53")

	c.install("kubectl", newObject("v1", "Namespace", "", "cert-manager", nil),
		newObject("v1", "Secret", "cert-manager", "acme-dns", object{"data": object{"accounts": encode(accounts)}}))

	var release object
	for _, file := range append([]string{"infrastructure/base/controllers/cert-manager/helmrelease.yaml"}, patches...) {
		release = merged(release, parse(read(*repository, "flux", file))[0].at("spec"))
	}
	values := release.at("values")
	start := sync.OnceFunc(func() {
		c.serve("cert-manager", "-kubeconfig="+c.kubeconfigOf("cert-manager", "cert-manager"), "-nameserver", nodeAddress+":53", "-config", write(c.path("cert-manager.json"), encode(values.at("config"))),
			fmt.Sprint("-dns01-recursive-nameservers-only=", values["dns01RecursiveNameserversOnly"] == true))
	})
	c.standIn("Node", func(object) error {
		for _, other := range release.list("dependsOn") {
			if c.need(releaseKind, other.text("namespace"), other.text("name"), "Ready") != nil {
				return nil
			}
		}
		start()
		return nil
	})
}

// writeChallenges replaces the zone of testdata/node/Corefile. CoreDNS loads it when its serial number changes.
func (c *cluster) writeChallenges(records []string) {
	zone := fmt.Sprintf("@ 1 SOA @ @ %d 1 1 1 1\n@ 1 NS ns\nns 1 A %s\n%s", 1+len(records), nameServerAddress, strings.Join(records, ""))
	check(os.Rename(write(c.path("challenges.new"), []byte(zone)), c.path("challenges.zone")))
}

// acmeRoot returns the certificate of Pebble's CA.
func acmeRoot() []byte {
	unverified := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	root := must(unverified.Get("https://" + acmeRootAddress + "/roots/0")).Body
	defer root.Close()
	return must(io.ReadAll(root))
}

// kubeconfigOf returns a file with an admin's rights and the name of a service account, which admission policies can ask for.
func (c *cluster) kubeconfigOf(namespace, account string) string {
	config := must(clientcmd.LoadFromFile(c.path("kubeconfig")))
	for _, user := range config.AuthInfos {
		user.Impersonate = "system:serviceaccount:" + namespace + ":" + account
		user.ImpersonateGroups = []string{"system:masters"}
	}
	return write(c.path(account+".kubeconfig"), must(clientcmd.Write(*config)))
}
