package live

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

const terraformAddress = "127.0.0.1:5002" // as in testdata/terraform

var (
	plannedTolerance = regexp.MustCompile(`keeps\s+its\s+fault\s+tolerance\s+of\s+(\d+)`)
	sampledTolerance = regexp.MustCompile(`fdb_fault_tolerance_data_nodes=(\d+)`)
)

// pool is the pool `database`, as the provider manages it: it adds and removes the nodes with the highest numbers.
type pool struct {
	mutex   sync.Mutex
	c       *cluster
	nodes   []*realNode
	created int
}

func (p *pool) grow() {
	p.created++
	address := fmt.Sprint("10.5.0.", 10+p.created)
	node := p.c.startFurtherNode(fmt.Sprint("database-", p.created), address, "database", p.c.region.texts("worker_pools", "database", "taints")...)
	check(p.c.patch(p.c.get("Node", "", node.name), object{"metadata": object{"labels": object{zoneLabel: p.c.region.text("region")}}}))
	p.nodes = append(p.nodes, node)
}

// announce tells the holder the size of the pool and the nodes that leave, as libraries/holds defines it. It returns the new ID.
func (p *pool) announce(size int, leaving object) (string, error) {
	id := rand.Text()
	announcement := encode(object{"format": 1, "id": id, "pools": object{"database": object{"size": size, "leaving": leaving}}})
	data := object{"data": object{"announcement.json": string(announcement)}}
	return id, p.c.apply("provider", newObject("v1", "ConfigMap", "kube-system", "inferadb-pools", data))
}

// awaitRelease announces that a node leaves, and waits until the holder has released it.
func (p *pool) awaitRelease(name string) error {
	id, err := p.announce(len(p.nodes)-1, object{name: object{"kind": "node", "name": name, "kubernetes_name": name}})
	if err != nil {
		return err
	}
	var hold object
	for deadline := time.Now().Add(*patience); time.Now().Before(deadline); time.Sleep(time.Second) {
		hold = parse(p.c.get("ConfigMap", "kube-system", "fdb-holder").text("data", "hold.json"))[0]
		if hold.text("answer", "announcement") != id {
			continue
		}
		if slices.Contains(hold.texts("answer", "released"), name) {
			return nil
		}
		if hold.get("answer", "refused") == true {
			break
		}
	}
	return fmt.Errorf("%s is held: %v", name, hold)
}

func (p *pool) shrink() error {
	node := p.nodes[len(p.nodes)-1]
	if err := p.awaitRelease(node.name); err != nil {
		return err
	}
	if _, err := p.c.run("kubectl", "drain", node.name, "--delete-emptydir-data", "--ignore-daemonsets", "--timeout=2m"); err != nil {
		return err
	}
	node.kill()
	p.nodes = p.nodes[:len(p.nodes)-1]
	_, err := p.c.run("kubectl", "delete", "node", node.name)
	return err
}

// playTerraform answers testdata/terraform. Like Terraform, it finishes its step if the plugin is killed.
func (p *pool) playTerraform(root string) {
	serveHTTP(p.c.t, terraformAddress, func(w http.ResponseWriter, r *http.Request) {
		p.mutex.Lock()
		defer p.mutex.Unlock()
		file := parse(read(root, "environments", databaseEnvironment+".yaml"))[0]
		count := int(file.number("regions", "nyc1", "worker_pools", "database", "count"))
		switch {
		case r.URL.Path == "/show":
			_, _ = w.Write(encode(p.plan(count)))
		case count > len(p.nodes):
			p.grow()
			must(p.announce(count, object{}))
		case count < len(p.nodes):
			if err := p.shrink(); err != nil {
				http.Error(w, err.Error(), http.StatusInternalServerError)
			}
		}
	})
}

// plan returns what `terraform show -json` prints for a change by one node.
func (p *pool) plan(count int) object {
	if count == len(p.nodes) {
		return object{}
	}
	before, after, deleted := object{}, object{}, []string{}
	for index := range max(count, len(p.nodes)) {
		name, node := fmt.Sprint("database-", index), object{"pool": "database"}
		if index < len(p.nodes) {
			node["private_ip"], before[name] = p.nodes[index].address, node
		}
		if index < count {
			after[name] = node
		} else {
			deleted = append(deleted, name)
		}
	}
	rollout := object{
		"number": 1, "status": "planned", "disruption": []string{"none", "replace"}[len(deleted)], "steps": []string{"Resize the pool"},
		"deleted_nodes": deleted, "rebooted_nodes": []string{}, "rolled_pools": []string{}, "interrupts_api": false, "irreversible": false,
	}
	change := object{"actions": []string{"update"}, "before": object{"nodes": before}, "after": object{"nodes": after, "rollout": rollout}}
	return object{"resource_changes": []object{{"address": "module.cluster.inferadb_cluster.this", "type": "inferadb_cluster", "change": change}}}
}

// testResize takes the pool from three nodes to four, to three, and to four again. It kills each `apply` while the operator works.
func (d databaseScenario) testResize() {
	// The probe of the public name does not trust Pebble, and nothing scrapes the API server. `apply` would wait for these alerts if
	// they began during a change.
	d.eventually("the test's own alerts fire", func() error {
		alerts, err := d.query(`ALERTS{alertname=~"AppDown|KubernetesAPIDown", alertstate="firing"}`)
		return cmp.Or(err, expect(len(alerts) == 2, "these fire: %v", alerts))
	})
	d.resize(4)
	start := time.Now()
	plan := d.resize(3)
	d.resize(4)

	planned := plannedTolerance.FindStringSubmatch(plan)
	if planned == nil {
		d.Fatalf("the plan names no fault tolerance:\n%s", plan)
	}
	log := d.kubectl(nil, "--namespace", databaseNamespace, "logs", "--selector=app.kubernetes.io/name=fdb-status", "--container=foundationdb",
		"--tail=-1", "--since-time="+start.Format(time.RFC3339))
	var samples []int
	for _, match := range sampledTolerance.FindAllStringSubmatch(log, -1) {
		samples = append(samples, must(strconv.Atoi(match[1])))
	}
	d.report("the plan has promised a fault tolerance of %s. The lowest of %d samples is %d", planned[1], len(samples), slices.Min(samples))
	if slices.Min(samples) < must(strconv.Atoi(planned[1])) {
		d.Errorf("expected the planned fault tolerance throughout: %v", samples)
	}
}

// resize merges another count, applies it, and returns the text of the plan.
func (d databaseScenario) resize(count int) string {
	d.command("init", databaseEnvironment, "--no-lock", fmt.Sprint("--set=regions.nyc1.worker_pools.database.count=", count))
	check(d.program(os.Stdout, "sh", "-ec", "git add --all; git commit --quiet --message Resize; git push --quiet origin HEAD:main").Run())
	var plan strings.Builder
	file := filepath.Join(d.home, "plan.json")
	check(d.plugin(io.MultiWriter(&plan, os.Stdout), "", "plan", databaseEnvironment, "nyc1", "--out", file).Run())

	apply := []string{"apply", databaseEnvironment, "nyc1", "--plan", file, "--timeout", patience.String()}
	first := d.plugin(os.Stdout, loadBalancerAddress, apply...)
	check(first.Start())
	ended := make(chan error, 1)
	go func() { ended <- first.Wait() }()
	generation := d.database().generation()
	d.eventually("the operator works", func() error {
		if len(ended) > 0 {
			d.Fatalf("apply has ended before the operator: %v", <-ended)
		}
		database := d.database()
		isWorking := database.generation() > generation && database.number("status", "generations", "reconciled") < database.generation()
		return expect(isWorking, "it does not")
	})
	check(first.Process.Kill())
	<-ended
	d.command(apply...)
	d.awaitDatabase()
	return plan.String()
}
