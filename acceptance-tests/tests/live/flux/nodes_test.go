package live

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	nodestages "sigs.k8s.io/kwok/kustomize/stage/node/fast"
	podstages "sigs.k8s.io/kwok/kustomize/stage/pod/fast"
)

const (
	controlPlaneRole = "node-role.kubernetes.io/control-plane"
	zoneLabel        = "topology.kubernetes.io/zone"
	hostnameLabel    = "kubernetes.io/hostname"
	// The provider gives each node this label. The real nodes of a test lack it.
	playedByKWOK = "inferadb.com/node"
)

// resources are millicores and MiB.
type resources struct{ cpu, memory int64 }

var (
	instanceTypes = map[string]resources{
		"t3.medium": {2000, 4096}, "t3.xlarge": {4000, 16384}, "t3.2xlarge": {8000, 32768}, "t3a.xlarge": {4000, 16384},
		"t4g.medium": {2000, 4096}, "t4g.large": {2000, 8192}, "r7g.large": {2000, 16384},
		"e2-medium": {2000, 4096}, "e2-standard-2": {2000, 8192}, "e2-standard-4": {4000, 16384}, "n2-highmem-2": {2000, 16384},
		"s-2vcpu-4gb": {2000, 4096}, "s-4vcpu-8gb": {4000, 8192}, "s-4vcpu-16gb-amd": {4000, 16384}, "m-2vcpu-16gb": {2000, 16384},
	}
	graviton = regexp.MustCompile(`^[a-z]+\d+g[a-z]*\.`)
	// What Talos reserves, and the kubelet's eviction threshold.
	reservedOnWorkers = resources{50, 384 + 100}
	// The same, and the requests of kube-apiserver, kube-controller-manager and kube-scheduler.
	reservedOnControlPlane = resources{50 + 200 + 50 + 10, 512 + 100 + 512 + 256 + 64}
)

// startNodes registers the nodes of the environment's file, and lets KWOK play them. Autoscaled pools have their
// minimum size.
func (c *cluster) startNodes(talos machineConfig) {
	controlPlane := merged(c.region.at("control_plane"), object{"labels": object{controlPlaneRole: ""}})
	if talos.taintsControlPlane() {
		controlPlane["taints"] = []string{controlPlaneRole + ":NoSchedule"}
	}
	nodes := c.nodesOf("control-plane", controlPlane, reservedOnControlPlane)
	for name := range c.region.at("worker_pools") {
		pool := merged(object{"labels": object{"inferadb.com/pool": name}}, c.region.at("worker_pools", name))
		if pool["spot"] != nil {
			pool.at("labels")["node.kubernetes.io/lifecycle"] = "spot"
			pool["taints"] = append(pool.texts("taints"), "spot-instance=true:NoSchedule")
		}
		nodes = append(nodes, c.nodesOf(name, pool, reservedOnWorkers)...)
	}
	for i, node := range nodes {
		status := node.at("status")
		status["addresses"] = []object{{"type": "Hostname", "address": node.name()}, {"type": "InternalIP", "address": fmt.Sprint("192.0.2.", i+1)}}
		status["nodeInfo"] = object{
			"kubeletVersion": "v" + c.region.text("kubernetes_version"), "osImage": "Talos (" + c.region.text("talos_version") + ")",
		}
	}
	c.install("kubelet", nodes...)

	// Pods start only after the kubelet's stand-in has found their Secrets and ConfigMaps.
	start := parse(podstages.DefaultPodReady)[0]
	selector := start.at("spec", "selector")
	selector["matchExpressions"] = append(selector.list("matchExpressions"), object{
		"key": fmt.Sprintf(`.status.conditions.[] | select(.type == %q) | .status`, readyToStart), "operator": "In", "values": []string{"True"},
	})
	stages := []string{nodestages.DefaultNodeInit, string(encode(start)), podstages.DefaultPodComplete, podstages.DefaultPodDelete}
	c.serve("kwok", "--kubeconfig="+c.path("kubeconfig"), "--manage-nodes-with-label-selector="+playedByKWOK, "--cidr="+c.settings.text("POD_CIDR"),
		"--config="+write(c.path("kwok.yaml"), []byte("---\n"+strings.Join(stages, "\n---\n"))))
	c.note("kubelet", fmt.Sprintf("KWOK on %d nodes; a pod starts once its Secrets and ConfigMaps exist, and runs nothing", len(nodes)))
	c.standIn("Pod", c.preparePod)
}

func (c *cluster) cloud() string {
	return c.settings.text("PROVIDER_TYPE")
}

// nodesOf returns the nodes of a pool as the provider creates them.
func (c *cluster) nodesOf(name string, pool object, reserved resources) (nodes []object) {
	machineType, size := c.machineType(pool.text("machine_type"))
	region := c.settings.text("PROVIDER_REGION")
	zones := []string{region}
	switch c.cloud() {
	case "aws":
		zones = []string{region + "a", region + "b", region + "c"}
	case "gcp":
		zones = []string{region + "-a", region + "-b", region + "-c"}
	}
	if own := pool.texts("zones"); own != nil {
		zones = own
	}
	architecture := "amd64"
	if graviton.MatchString(machineType) {
		architecture = "arm64"
	}
	taints := []object{}
	for _, taint := range pool.texts("taints") {
		pair, effect, _ := strings.Cut(taint, ":")
		key, value, _ := strings.Cut(pair, "=")
		taints = append(taints, object{"key": key, "value": value, "effect": effect})
	}
	quantities := func(cpu, memory int64) object {
		return object{"cpu": fmt.Sprint(cpu, "m"), "memory": fmt.Sprint(memory, "Mi"), "pods": "110", "ephemeral-storage": "20Gi"}
	}
	for i := range int(max(pool.number("count"), pool.number("autoscaling", "min"))) {
		name := fmt.Sprint(name, "-", i+1)
		nodes = append(nodes, newObject("v1", "Node", "", name, object{
			"metadata": object{"labels": merged(pool.at("labels"), object{
				hostnameLabel: name, playedByKWOK: name, "kubernetes.io/os": "linux", "kubernetes.io/arch": architecture,
				"topology.kubernetes.io/region": region, zoneLabel: zones[i%len(zones)],
				"node.kubernetes.io/instance-type": machineType,
			})},
			"spec": object{"taints": taints},
			"status": object{
				"capacity":    quantities(size.cpu, size.memory),
				"allocatable": quantities(size.cpu-reserved.cpu, size.memory-reserved.memory),
			},
		}))
	}
	return nodes
}

// machineType resolves an alias with the table in the provider's documentation. On Docker, the size is the limit of the node's
// container.
func (c *cluster) machineType(name string) (string, resources) {
	cells := func(first string) []string {
		row := regexp.MustCompile(`(?m)^\| ` + regexp.QuoteMeta(first) + ` \|.*`).FindString(read(*repository, "docs/index.md"))
		return strings.Split(strings.Trim(row, "| "), " | ")
	}
	if row := cells("`" + name + "`"); len(row) > 1 {
		heading := map[string]string{"aws": "AWS", "digitalocean": "DigitalOcean", "docker": "Docker", "gcp": "Google Cloud"}[c.cloud()]
		name = strings.Trim(row[slices.Index(cells("machine type"), heading)], "`")
	}
	var cpus, gibibytes int64
	if _, err := fmt.Sscanf(name, "%dcpu-%dgib", &cpus, &gibibytes); err == nil {
		return name, resources{cpus * 1000, gibibytes * 1024}
	}
	size, known := instanceTypes[name]
	if !known {
		c.t.Fatalf("add the machine type %q to instanceTypes", name)
	}
	return name, size
}
