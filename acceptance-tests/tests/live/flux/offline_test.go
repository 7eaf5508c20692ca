package live

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/klog/v2"
)

// The address that isolate.sh gives to the node.
const nodeAddress = "10.5.0.2"

var (
	standInProgram = flag.String("stand-in", "", "absolute path of the program stand-in, for TestOffline")
	ownApps        = flag.Bool("apps", false, "let TestOffline and TestTraffic use a cluster with a user's apps, instead of InferaDB")
	keep           = flag.Bool("keep", false, "let TestOffline keep its cluster for TestTraffic, instead of running the scenarios")
)

// TestOffline runs the scenarios on a cluster whose images and charts are assembled from packages: docs/develop/testing-with-traffic.md
func TestOffline(t *testing.T) {
	if *standInProgram == "" {
		t.Skip("the suite `traffic` starts it")
	}
	if _, err := net.InterfaceByName("node"); err != nil {
		t.Fatal("run this test with isolate.sh, because a kubelet would take over the machine")
	}
	klog.SetLogger(klog.Logger{})
	c := newCluster(t, "dev-local")
	c.hasPods = true
	root := *repository
	if *ownApps {
		root = c.generateRepository()
		fmt.Println("deployment:", root)
	}
	c.startControlPlane(nil, "--bind-address=0.0.0.0", "--advertise-address="+nodeAddress, "--endpoint-reconciler-type=lease",
		"--egress-selector-config-file=", "--kubelet-preferred-address-types=InternalIP")
	fmt.Println("kubeconfig:", c.path("kubeconfig"))
	c.startRegistry()
	c.startRealNode()
	check(c.define("cilium.io", "cert-manager.io", "acme.cert-manager.io", "*external-secrets.io", "apps.foundationdb.org", "monitoring.coreos.com"))
	c.startExternalSecrets()
	if *ownApps {
		c.bootstrap(root)
		c.startACME()
	} else {
		c.startCertManager()
		c.standIn(databaseKind, c.reportDatabase)
		c.bootstrap(root, func(s *source) { prepareTree(s.dir, "production", "paging", "offline") })
	}
	c.serve("helm-controller", "--metrics-addr=0", "--health-addr=0", "--requeue-dependency=1s")
	if *keep {
		<-c.ctx.Done()
		t.Fatal(context.Cause(c.ctx))
	}
	c.awaitReady("")
	runScenarios(t, root, c.path("kubeconfig"), nodeAddress+":30443", "")
}

// reportDatabase plays FoundationDB's operator without pods. The stand-in for the services has its own store.
func (c *cluster) reportDatabase(database object) error {
	config := newObject("v1", "ConfigMap", database.namespace(), database.name()+"-config", object{"data": object{"cluster-file": "stand-in"}})
	return cmp.Or(c.create(database, config), c.setStatus(database, object{"configured": true, "health": object{"available": true}}))
}

// startRealNode starts containerd and a kubelet. A bridge and kube-proxy take the place of Cilium, so no network policy applies.
func (c *cluster) startRealNode() {
	plugins := filepath.Join(must(filepath.EvalSymlinks(filepath.Join(*build, "bin/cnitool"))), "../../lib/cni")
	variables := strings.NewReplacer("$DIRECTORY", c.dir, "$PLUGINS", plugins, "$NODE", nodeAddress, "$REGISTRY", registryAddress,
		"$POD_CIDR", c.settings.text("POD_CIDR"))
	for _, file := range must(filepath.Glob(testdata("node/*"))) {
		write(c.path("node", filepath.Base(file)), []byte(variables.Replace(read(file))))
	}
	c.writeChallenges(nil)
	c.serve("containerd", "--config=node/containerd.toml")
	c.serve("coredns", "-conf=node/Corefile")
	c.serve("kube-proxy", "--kubeconfig=kubeconfig", "--hostname-override=node", "--cluster-cidr="+c.settings.text("POD_CIDR"),
		"--conntrack-max-per-core=0", "--conntrack-tcp-timeout-established=0", "--conntrack-tcp-timeout-close-wait=0")
	check(wait.PollUntilContextTimeout(c.ctx, batch, *patience, true, func(context.Context) (bool, error) {
		return strings.Contains(read(c.log("containerd")), "successfully booted"), nil
	}))
	c.serve("kubelet", "--config=node/kubelet.yaml", "--kubeconfig=kubeconfig", "--hostname-override=node", "--node-ip="+nodeAddress,
		"--root-dir="+c.path("kubelet"))
	c.await("the node is ready", func() error { return c.need("Node", "", "node", "Ready") })
}
