package live

import (
	"context"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/wait"
)

// A scenario sets this annotation to reboot a node. It disappears when the kubelet starts again.
const rebootRequest = "flux-live.inferadb.com/reboot"

// realNode has its own kubelet and containerd. All nodes share the network, and the pods' bridge.
type realNode struct {
	name        string
	address     string
	flags       []string // of its kubelet
	stopKubelet func()
}

// startFirstNode also starts DNS. A bridge and kube-proxy take the place of Cilium, so no network policy applies.
func (c *cluster) startFirstNode() *realNode {
	node := c.startRealNode("node", nodeAddress)
	c.writeChallenges(nil)
	c.serve("coredns", "-conf=node/Corefile")
	c.startKubeProxy()
	return node
}

func (c *cluster) startKubeProxy() {
	c.serve("kube-proxy", "--kubeconfig=kubeconfig", "--hostname-override=node", "--cluster-cidr="+c.settings.text("POD_CIDR"),
		"--conntrack-max-per-core=0", "--conntrack-tcp-timeout-established=0", "--conntrack-tcp-timeout-close-wait=0")
}

// startFurtherNode starts a node of a pool.
func (c *cluster) startFurtherNode(name, address, pool string, taints ...string) *realNode {
	addAddress(address)
	return c.startRealNode(name, address, "--node-labels=inferadb.com/pool="+pool,
		"--register-with-taints="+strings.Join(taints, ","),
		// Each kubelet would delete the cgroups of the others' pods, and measure all containers.
		"--cgroups-per-qos=false", "--enforce-node-allocatable=", "--housekeeping-interval=5m")
}

func addAddress(address string) {
	check(exec.Command("ip", "address", "add", address+"/24", "dev", "node").Run())
}

func cniPlugins() string {
	return filepath.Join(must(filepath.EvalSymlinks(filepath.Join(*build, "bin/cnitool"))), "../../lib/cni")
}

func (c *cluster) startRealNode(name, address string, flags ...string) *realNode {
	c.hasMounts = true
	variables := strings.NewReplacer(append(slices.Clone(c.nodeOverrides), "$DIRECTORY", c.dir, "$NAME_SERVER", nameServerAddress, "$NAME", name,
		"$PLUGINS", cniPlugins(), "$NODE", nodeAddress, "$REGISTRY", registryAddress, "$POD_CIDR", c.settings.text("POD_CIDR"), "$DNS_ZONE", c.settings.text("DNS_ZONE"))...)
	for _, file := range must(filepath.Glob(testdata("node/*"))) {
		write(c.path(name, filepath.Base(file)), []byte(variables.Replace(read(file))))
	}
	c.start(name+"-containerd", "containerd", "--config="+name+"/containerd.toml")
	check(wait.PollUntilContextTimeout(c.ctx, batch, *patience, true, func(context.Context) (bool, error) {
		return strings.Contains(read(c.log(name+"-containerd")), "successfully booted"), nil
	}))
	node := &realNode{name: name, address: address, flags: append(flags, "--config="+name+"/kubelet.yaml", "--kubeconfig=kubeconfig", "--hostname-override="+name,
		"--address="+address, "--node-ip="+address, "--root-dir="+c.path(name, "kubelet"))}
	c.startKubelet(node)
	c.await(name+" is ready", func() error { return c.need("Node", "", name, "Ready") })
	return node
}

func (c *cluster) startKubelet(node *realNode) {
	node.stopKubelet = c.start(node.name+"-kubelet", "kubelet", node.flags...)
}

// rebootOnRequest plays Talos, which lets the kubelet end all pods for good before a reboot (kubernetes/kubernetes,
// pkg/kubelet/nodeshutdown). Here, their processes get no time to stop.
func (c *cluster) rebootOnRequest(nodes []*realNode) {
	c.standIn("Node", func(object) error {
		// The cache can still have a request that was answered.
		isRequested := func(node *realNode) bool {
			return c.get("Node", "", node.name).annotation(rebootRequest) != "" && c.fetch(entry{"Node", "", node.name}).annotation(rebootRequest) != ""
		}
		requested := slices.DeleteFunc(slices.Clone(nodes), func(node *realNode) bool { return !isRequested(node) })
		for _, node := range requested {
			c.shutDown(node)
		}
		for _, node := range requested {
			c.startKubelet(node)
			check(c.patch(c.get("Node", "", node.name), object{"metadata": object{"annotations": object{rebootRequest: nil}}}))
		}
		return nil
	})
}

// kill ends the kubelet and all containers of a node at once.
func (node *realNode) kill() {
	node.stopKubelet()
	tasks := func(args ...string) *exec.Cmd {
		return exec.Command("ctr", append([]string{"--address=/run/" + node.name + "/containerd.sock", "--namespace=k8s.io", "tasks"}, args...)...)
	}
	for task := range strings.FieldsSeq(string(must(tasks("list", "--quiet").Output()))) {
		_ = tasks("kill", "--all", "--signal=KILL", task).Run() // it can have ended
	}
}

func (c *cluster) shutDown(node *realNode) {
	node.kill()
	status := object{"phase": "Failed", "reason": "Terminated", "message": "Pod was terminated in response to imminent node shutdown."}
	for _, pod := range c.list("Pod") {
		if pod.text("spec", "nodeName") == node.name && pod.text("status", "phase") != "Succeeded" {
			_ = c.setStatus(pod, status) // it can be gone
		}
	}
}
