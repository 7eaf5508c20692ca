package live

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"net"
	"testing"

	"k8s.io/klog/v2"
)

// The address that isolate.sh gives to the node.
const nodeAddress = "10.5.0.2"

var (
	standInProgram = flag.String("stand-in", "", "absolute path of the program stand-in, for TestOffline")
	ownApps        = flag.Bool("apps", false, "let TestOffline and TestTraffic use a cluster with a user's apps, instead of InferaDB")
	keep           = flag.Bool("keep", false, "let TestOffline keep its cluster for TestTraffic, instead of running the scenarios")
)

// TestOffline runs the scenarios on a cluster whose images and charts are assembled from packages: docs/develop/testing.md
func TestOffline(t *testing.T) {
	if *standInProgram == "" {
		t.Skip("the suite `traffic` starts it")
	}
	c := newOfflineCluster(t)
	root := *repository
	if *ownApps {
		root = c.generateApps()
	}
	c.startOffline(trafficImages(), nil)
	check(c.define("apps.foundationdb.org", "*external-secrets.io"))
	c.startExternalSecrets()
	if *ownApps {
		c.bootstrap(root)
		c.startACME(hostsOfApps["blog"], "optional/http-challenge/controllers/cert-manager.yaml")
		c.pointHostsToGateway()
	} else {
		c.startCertManager()
		c.standIn(databaseKind, c.reportDatabase)
		c.bootstrap(root, func(s *source) { prepareTree(s.dir, "production", "paging", "offline", "stand-ins") })
	}
	c.deployAndTest(root)
}

func newOfflineCluster(t *testing.T) *cluster {
	if _, err := net.InterfaceByName("node"); err != nil {
		t.Fatal("run this test with isolate.sh, because a kubelet would take over the machine")
	}
	klog.SetLogger(klog.Logger{})
	c := newCluster(t, "dev-local")
	c.hasPods = true
	return c
}

// startOffline starts Kubernetes with its first node, and a registry with these images and further charts.
func (c *cluster) startOffline(images map[string]image, charts map[string]string) *realNode {
	c.startControlPlane(nil, "--bind-address=0.0.0.0", "--advertise-address="+nodeAddress, "--endpoint-reconciler-type=lease",
		"--egress-selector-config-file=", "--kubelet-preferred-address-types=InternalIP")
	fmt.Println("kubeconfig:", c.path("kubeconfig"))
	c.startRegistry(images, charts)
	node := c.startFirstNode()
	check(c.define("cilium.io", "cert-manager.io", "acme.cert-manager.io", "monitoring.coreos.com"))
	if charts["k8up"] == "" {
		check(c.defineBackups())
	}
	return node
}

// deployAndTest lets Flux install the charts. It then runs the scenarios, or keeps the cluster for TestTraffic.
func (c *cluster) deployAndTest(root string) {
	c.startHelmController()
	if *keep {
		<-c.ctx.Done()
		c.t.Fatal(context.Cause(c.ctx))
	}
	c.awaitReady("")
	runScenarios(c.t, root, c.path("kubeconfig"), nodeAddress+":30443", "")
}

func (c *cluster) startHelmController() {
	c.serve("helm-controller", "--metrics-addr=0", "--health-addr=0", "--requeue-dependency=1s")
}

// reportDatabase plays FoundationDB's operator without pods. The stand-in for the services has its own store.
func (c *cluster) reportDatabase(database object) error {
	config := newObject("v1", "ConfigMap", database.namespace(), database.name()+"-config", object{"data": object{"cluster-file": "stand-in"}})
	return cmp.Or(c.create(database, config), c.setStatus(database, object{"configured": true, "health": object{"available": true}}))
}
