package live

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"flag"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/tools/clientcmd"
)

var (
	regionSetup = flag.String("region-setup", "", "absolute path of what TestRegions has prepared, for TestRegion")
	regionName  = flag.String("region", "", "the region that TestRegion runs")
)

// regionAddresses has the public address of each region. The first one in regionNames is active at the start.
var (
	regionNames     = []string{"nyc1", "tor1"}
	regionAddresses = map[string]string{"nyc1": "198.51.100.2", "tor1": "198.51.100.3"}
)

// setup is what the regions share. Each region writes its kubeconfig and its CA for certificates beside this file.
type setup struct {
	Root, GitURL, GitPassword string
	ClusterKey                []byte
	Authority, AuthorityKey   []byte
	Forwarded                 []string // addresses that lead to the same port of internetHost
}

// TestRegions runs one environment in two clusters, which replicate through real tailscaled: docs/develop/testing.md
func TestRegions(t *testing.T) {
	if *supplied == "" {
		t.Skip("`make test-operator` starts it")
	}
	c := newOfflineCluster(t)
	startInternet(c.path("shared", "namespace"))
	var nodes []string
	for _, region := range regionNames {
		nodes = append(nodes, "--set=regions."+region+".worker_pools.database.count=1")
	}
	root := c.generateDatabaseEnvironment([]string{"paging", "regions"}, "rate-limits,tailscale",
		[]string{"init", databaseEnvironment, "--region=tor1", "--backup-region=sfo3", "--no-lock"},
		append([]string{"init", databaseEnvironment, "--force", "--no-lock", "--set=database.redundancy=single"}, nodes...))

	var regions []object
	var buckets []string
	for _, region := range regionNames {
		c.readSettings(root, databaseEnvironment+"-"+region)
		regions, buckets = append(regions, c.region), append(buckets, c.settings.text("FDB_BACKUP_BUCKET"))
	}
	c.startTailnet(regions)
	secrets := databaseSecrets(c.startBuckets(publicBucket, bucketRegion, buckets...), regionNames...)
	secrets["tailscale"] = object{"client_id": []byte("test"), "client_secret": []byte(tailnetSecret)}
	secrets["fdb-dr"] = object{"tailscale_client_secret": []byte(tailnetSecret)}
	clusterKey := c.writeSecrets(root, "notes", secrets)
	origin := c.publishDeployment(root)

	release := parse(read(c.path("installed", "release.json")))[0].text("oci")
	shared := setup{
		Root: root, GitURL: origin.url, GitPassword: origin.password, ClusterKey: clusterKey,
		Authority: authority.certificate.Raw, AuthorityKey: must(x509.MarshalECPrivateKey(authority.key)),
		Forwarded: []string{must(url.Parse(origin.url)).Host, must(url.Parse(release)).Host, pagerAddress},
	}
	for _, address := range shared.Forwarded {
		forward(t, samePortOn(internetHost, address)(), func() string { return address })
	}
	user := c.newUser(root)
	forward(t, publicAddress+":443", func() string { return cmp.Or(user.dnsRecord(), regionAddresses[regionNames[0]]) + ":443" })
	file := write(c.path("shared", "setup.json"), encode(shared))
	for _, region := range regionNames {
		c.startRegion(region, file)
	}
	if *keep {
		fmt.Println("user:", strings.Join(user.variables(), " "))
		<-c.ctx.Done()
		t.Fatal(context.Cause(c.ctx))
	}
	c.connectToRegions(user).test(t)
}

// startRegion runs TestRegion in namespaces of its own.
func (c *cluster) startRegion(region, setupFile string) {
	arguments := []string{"TMPDIR=" + os.TempDir(), filepath.Join(*repository, "acceptance-tests/tests/live/flux/isolate.sh"), must(os.Executable())}
	flag.Visit(func(f *flag.Flag) { arguments = append(arguments, "-"+f.Name+"="+f.Value.String()) })
	arguments = append(arguments, "-test.run=^TestRegion$", "-region="+region, "-region-setup="+setupFile, "-logs="+filepath.Join(*logs, region))
	c.start(region, "/usr/bin/env", arguments...)
}

// connectToRegions waits until Flux has deployed both regions.
func (c *cluster) connectToRegions(u user) *regionsScenario {
	r := &regionsScenario{user: u, regions: map[string]scenario{}, pager: startPager(c.t), writer: &writer{host: notesHost}}
	r.client = newClient(publicAddress + ":443")
	start := time.Now()
	for _, region := range regionNames {
		authorityFile, kubeconfig := c.path("shared", region+".crt"), c.path("shared", region+".kubeconfig")
		scenario{T: c.t, start: start}.eventually(region+" is ready", func() error {
			if c.ctx.Err() != nil {
				c.t.Fatal(context.Cause(c.ctx))
			}
			_, err := os.Stat(authorityFile)
			return err
		})
		server := must(url.Parse(must(clientcmd.BuildConfigFromFlags("", kubeconfig)).Host)).Host
		forward(c.t, server, samePortOn(regionAddresses[region], server))
		u.addRegion(region, kubeconfig, regionAddresses[region], []byte(read(authorityFile)))
		r.regions[region] = connect(c.t, u.root, kubeconfig, regionAddresses[region]+":443")
		for _, one := range []*client{r.client, r.regions[region].client} {
			one.roots.AppendCertsFromPEM([]byte(read(authorityFile)))
		}
	}
	return r
}

// TestRegion is one region of TestRegions. Its only node has all roles.
func TestRegion(t *testing.T) {
	if *regionSetup == "" {
		t.Skip("TestRegions starts it")
	}
	shared, folder := as[setup](json.RawMessage(read(*regionSetup))), filepath.Dir(*regionSetup)
	authority = loadAuthority(shared.Authority, shared.AuthorityKey)
	c := newOfflineCluster(t)
	c.readSettings(shared.Root, databaseEnvironment+"-"+*regionName)
	// In memory, the files of a filled database would count towards its pods' limits.
	run("mkdir " + c.path("volumes") + " " + volumesFolder)
	run("mount --bind " + c.path("volumes") + " " + volumesFolder)
	joinInternet(filepath.Join(folder, "namespace"), *regionName, regionAddresses[*regionName])
	for _, address := range shared.Forwarded {
		forward(t, address, samePortOn(internetHost, address))
	}
	forward(t, regionAddresses[*regionName]+":443", func() string { return nodeAddress + ":30443" })
	// The gate asks GitHub whether the region has internet, and accepts any answer.
	write(c.path("hosts"), fmt.Appendf(nil, "%s %s github.com\n%s %s\n%s %s\n",
		publicBucket, bucketHost, publicAddress, notesHost, tailnetAddress, strings.Join(tailnetHosts, " ")))

	images := c.databaseImages(testdata("bank.py"))
	images["tailscale"] = c.tailscaleImage()
	c.startDatabasePlatform(images, "database")
	c.install("kubectl", parse(read(testdata("small-requests.yaml")))...)
	c.exposeDNS()
	check(c.define("tailscale.com"))
	c.standIn("Connector.tailscale.com", c.runConnector)
	c.bootstrapWithSecrets(shared.Root, &source{c: c, url: shared.GitURL, password: shared.GitPassword}, shared.ClusterKey)
	c.occupyFluxDeployments()
	c.startACME([]string{notesHost})
	write(filepath.Join(folder, *regionName+".kubeconfig"), []byte(read(c.path("kubeconfig"))))
	c.startHelmController()
	c.awaitReady("")
	check(os.Rename(write(c.path("acme.crt"), acmeRoot()), filepath.Join(folder, *regionName+".crt")))
	<-c.ctx.Done()
	t.Fatal(context.Cause(c.ctx))
}

// occupyFluxDeployments stands for Flux' controllers, which run outside of pods here. `failover` checks that a standby has them.
func (c *cluster) occupyFluxDeployments() {
	for _, name := range []string{"source-controller", "kustomize-controller"} {
		pod := restrictedPod(object{"app": name}, object{"name": "manager", "image": "pause", "securityContext": object{"runAsUser": 65534}})
		c.install("flux-operator", newWorkload("Deployment", fluxNamespace, name, 1, pod))
	}
}

// exposeDNS gives CoreDNS, which runs outside of pods here, the address of Talos' Service. A standby asks it through the tailnet.
func (c *cluster) exposeDNS() {
	ports := []object{{"name": "dns", "protocol": "UDP", "port": 53}, {"name": "dns-tcp", "protocol": "TCP", "port": 53}}
	c.install("talos",
		newObject("v1", "Service", "kube-system", "kube-dns", object{"spec": object{"clusterIP": dnsAddress(c.region), "ports": ports}}),
		newObject("discovery.k8s.io/v1", "EndpointSlice", "kube-system", "kube-dns", object{
			"metadata":    object{"labels": object{"kubernetes.io/service-name": "kube-dns"}},
			"addressType": "IPv4", "endpoints": []object{{"addresses": []string{nodeAddress}}}, "ports": ports,
		}))
}

// dnsAddress returns the tenth address of a region's services.
func dnsAddress(region object) string {
	return strings.TrimSuffix(region.text("service_cidr"), "0/16") + "10"
}
