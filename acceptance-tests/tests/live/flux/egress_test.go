package live

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var ciliumPrograms = flag.String("cilium", "", "absolute path of the folder with Cilium's programs, for TestEgress")

// The test's servers, each with an address of its own outside of the node.
var outsideHosts = []string{"api.example.com", "other.example.com", "smtp.mail.example.com", "bucket.sfo3.digitaloceanspaces.com"}

func outsideAddress(host string) string {
	return fmt.Sprintf("198.51.100.%d", 10+slices.Index(outsideHosts, host))
}

// TestEgress sends requests from an app that lists its hosts, through Cilium's datapath: docs/develop/testing.md
func TestEgress(t *testing.T) {
	if *ciliumPrograms == "" {
		t.Skip("`make test-egress` starts it")
	}
	c := newOfflineCluster(t)
	root := c.generateRepository(func(string) {},
		[]string{"init", "production", "--cloud=digitalocean", "--components", "--digitalocean-team=" + digitalOceanTeam,
			"--secret-recipients=age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p", "--git-url=" + gitURL,
			"--domain=example.com", "--allowed-client-cidrs=10.0.0.0/8", "--admin-cidrs=192.0.2.0/24", "--no-lock", "--yes"},
		[]string{"create", "app", "open", "--image=example.com/billing:1"})
	c.readSettings(root, "prod-nyc1")
	v := c.newBuiltScenario(root)
	v.guide.follow(t, blocks("operate/own-apps.md", "Limit the hosts that an app reaches")...)
	v.build()
	c.startOutside()
	c.startWithCilium()
	v.applyBuilt(func(o object) bool {
		kind := o.text("kind")
		return kind == "Namespace" || kind == "ClusterRole" && o.name() == "app-deployer" || strings.Contains(kind, "AdmissionPolicy") && o.name() == "app-egress"
	})
	v.applyBuilt(func(o object) bool {
		return slices.Contains([]string{"billing", "open"}, o.namespace()) &&
			slices.Contains([]string{"Deployment", "NetworkPolicy", "CiliumNetworkPolicy", "RoleBinding"}, o.text("kind"))
	})
	v.shell(`kubectl -n billing run backup --image=example.com/billing:1 --labels=app.kubernetes.io/name=volume-backups
		kubectl wait pods --all-namespaces --all --for=condition=Ready --timeout=5m`)

	for _, request := range []struct {
		from, to  string
		isAllowed bool
	}{
		{"billing deployment/billing", "api.example.com:443", true},
		{"billing deployment/billing", "smtp.mail.example.com:587", true},
		{"open deployment/open", "other.example.com:443", true},
		{"billing backup", "bucket.sfo3.digitaloceanspaces.com:443", true},
		{"billing deployment/billing", "other.example.com:443", false},
		{"billing deployment/billing", outsideAddress("other.example.com") + ":443", false},
		{"billing deployment/billing", "api.example.com:587", false},
		{"billing deployment/billing", "bucket.sfo3.digitaloceanspaces.com:443", false},
		{"billing backup", "other.example.com:443", false},
	} {
		// Cilium drops the packets of a denied connection, so curl's time ends.
		code := map[bool]int{true: 0, false: 28}[request.isAllowed]
		v.shell(fmt.Sprintf("code=0; kubectl exec -n %s -- curl -sS --connect-timeout 4 http://%s || code=$?; test $code = %d", request.from, request.to, code))
	}

	t.Log("The app can change its policy, but cannot open it.")
	asApp := "kubectl -n billing --as=system:serviceaccount:flux-system:app-billing "
	addRule := asApp + `patch networkpolicy/billing --type=json --patch='[{"op": "add", "path": "/spec/egress/-", "value": %s}]'`
	create := `echo '{"apiVersion": "cilium.io/v2", "kind": "CiliumNetworkPolicy", "metadata": {"name": "own"}, %s}' | ` + asApp + "create -f -"
	for _, command := range []string{
		fmt.Sprintf(addRule, `{"ports": [{"port": 443}]}`),
		fmt.Sprintf(addRule, `{"to": [{"ipBlock": {"cidr": "0.0.0.0/0"}}]}`),
		fmt.Sprintf(create, `"specs": [{"endpointSelector": {}, "egress": [{"toEntities": ["world"]}]}]`),
	} {
		v.shell("if " + command + ` 2>../refusal; then exit 1; fi; grep "reach further hosts" ../refusal`)
	}
	v.shell(fmt.Sprintf(addRule, `{"to": [{"namespaceSelector": {}}]}`))
	v.shell(fmt.Sprintf(create, `"spec": {"endpointSelector": {}, "egress": [{"toEntities": ["kube-apiserver"]}]}`))

	t.Log("An app keeps a policy from before its key.")
	v.shell(`kubectl label namespace/open inferadb.com/egress=listed
		kubectl -n open --as=system:serviceaccount:flux-system:app-open annotate networkpolicy/open waive.inferadb.com/app=earlier`)
}

// startOutside starts a network namespace behind the node, with servers on the ports 443 and 587.
func (c *cluster) startOutside() {
	const answer = `read -r _; printf 'HTTP/1.0 204 No Content\r\n\r\n'`
	run("ip netns add outside")
	run("ip link add " + uplink + " up type veth peer name node netns outside")
	run("ip address add 198.51.100.1/24 dev " + uplink)
	run("ip -netns outside link set node up")
	for _, host := range outsideHosts {
		run("ip -netns outside address add " + outsideAddress(host) + "/24 dev node")
	}
	run("ip -netns outside route add default via 198.51.100.1")
	for _, port := range []string{"443", "587"} {
		c.start("server-"+port, must(exec.LookPath("ip")), "netns", "exec", "outside", "ncat", "--listen", "--keep-open", "--sh-exec", answer, "0.0.0.0", port)
	}
}

// startWithCilium starts a node whose pods get their network from Cilium's agent, and a name server for the outside hosts.
func (c *cluster) startWithCilium() {
	supplied := func(name string) string { return filepath.Join(*ciliumPrograms, name) }
	zone := "example.com digitaloceanspaces.com {\n  hosts {\n"
	for _, host := range outsideHosts {
		zone += "    " + outsideAddress(host) + " " + host + "\n"
	}
	zone += "  }\n}\n. {\n  template ANY ANY {\n    rcode NXDOMAIN\n  }\n}\n"
	c.startControlPlane(nil, "--bind-address=0.0.0.0", "--advertise-address="+nodeAddress, "--endpoint-reconciler-type=lease",
		"--egress-selector-config-file=", "--kubelet-preferred-address-types=InternalIP")
	sleep := image{entrypoint: []string{"tini", "--", "sleep", "infinity"}}
	c.startRegistry(map[string]image{"pause": sleep, "billing": sleep, "coredns": {
		entrypoint: []string{"coredns", "-conf=/Corefile"},
		programs:   map[string]string{"/bin/coredns": filepath.Join(*build, "bin/coredns"), "/Corefile": write(c.path("Corefile"), []byte(zone))},
	}}, nil)
	must(c.run("kubectl", "create", "--recursive", "--filename="+supplied("crds")+"/")) // as Cilium's operator does

	// The node gets Cilium's plugin in place of the bridge, and a Service as its name server.
	plugins := c.path("plugins")
	check(os.CopyFS(plugins, os.DirFS(cniPlugins())))
	check(os.Symlink(supplied("cilium-cni"), filepath.Join(plugins, "cilium-cni")))
	c.nodeOverrides = []string{"$PLUGINS", plugins, "[$NODE]", "[" + c.serviceAddress(10) + "]", `"type": "bridge"`, `"type": "cilium-cni"`,
		`{ "type": "host-local", "subnet": "$POD_CIDR" }`, "{}"}
	c.startRealNode("node", nodeAddress)
	c.startKubeProxy()
	check(c.patch(c.get("Node", "", "node"), object{"spec": object{"podCIDR": strings.Replace(c.settings.text("POD_CIDR"), "/16", "/24", 1)}}))

	// The agent would change these for the whole machine. Without socket load balancing, it attaches nothing to a cgroup.
	for _, setting := range []string{"kernel/timer_migration", "kernel/unprivileged_bpf_disabled"} {
		run("mount --bind " + write(c.path(filepath.Base(setting)), []byte(read("/proc/sys", setting))) + " /proc/sys/" + setting)
	}
	run("mount -t bpf bpf /sys/fs/bpf")
	check(os.CopyFS("/var/lib/cilium/bpf", os.DirFS(supplied("bpf"))))
	c.start("cilium-agent", "/usr/bin/env", "K8S_NODE_NAME=node", "PATH="+*ciliumPrograms+":"+os.Getenv("PATH"), supplied("cilium-agent"),
		"--k8s-kubeconfig-path="+c.path("kubeconfig"), "--ipam=kubernetes", "--routing-mode=native", "--enable-ipv4-masquerade=false", "--enable-ipv6=false",
		"--devices=node", "--enable-host-legacy-routing", "--kube-proxy-replacement=false", "--external-envoy-proxy", "--enable-health-checking=false")

	labels := object{"k8s-app": "kube-dns"}
	c.install("test",
		newObject("v1", "Pod", "kube-system", "coredns", object{"metadata": object{"labels": labels}, "spec": object{"containers": []object{{"name": "coredns", "image": "example.com/coredns"}}}}),
		newObject("v1", "Service", "kube-system", "kube-dns", object{"spec": object{
			"clusterIP": c.serviceAddress(10), "selector": labels, "ports": []object{{"port": 53, "protocol": "UDP"}},
		}}))
	c.await("a pod has a network", func() error { return c.need("Pod", "kube-system", "coredns", "Ready") })
}
