package live

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// testDatabasePlacement shows where the real scheduler puts the database's pods in the failures that their rules exist for.
func (c *cluster) testDatabasePlacement(*source) {
	database := c.list(databaseKind)[0]
	before := c.servers()
	lost := c.domainOf(before[0])
	isLost := func(pod object) bool { return c.domainOf(pod) == lost }
	survivor := before[slices.IndexFunc(before, func(pod object) bool { return !isLost(pod) })].text("spec", "nodeName")

	// No new pod starts in the lost zone.
	var lostNodes []object
	for _, pod := range before {
		if isLost(pod) {
			lostNodes = append(lostNodes, c.get("Node", "", pod.text("spec", "nodeName")))
		}
	}
	c.cordon(lostNodes, true)
	c.recreate(before, isLost, func(pod object) bool { return pod.condition("PodScheduled").text("status") == "False" })
	isOnSurvivor := func(pod object) bool { return pod.text("spec", "nodeName") == survivor }
	// A lost pod can take another's place unless its volume is in another zone. Stateless pods have none, and DigitalOcean has one zone.
	canBeDisplaced := func(pod object) bool {
		return strings.Contains(pod.name(), "-stateless-") || c.cloud() == "digitalocean"
	}
	c.recreate(before, isOnSurvivor, func(pod object) bool { return isOnSurvivor(pod) || canBeDisplaced(pod) })
	c.awaitServersOn(survivor)
	c.cordon(lostNodes, false)
	c.await("all servers run again", func() error { return c.runDatabase(database) })
}

// testDrainsAfterReplacement replaces a storage server in the operator's order, and then drains each database node.
func (c *cluster) testDrainsAfterReplacement(*source) {
	database := c.list(databaseKind)[0]
	old := c.get("Pod", database.namespace(), database.name()+"-storage-1")
	check(c.patch(database, object{"spec": object{"processGroupsToRemove": []string{"storage-1"}}}))
	name := fmt.Sprint(database.name(), "-storage-", database.number("spec", "processCounts", "storage")+1)
	c.await("the scheduler has seen the replacement", func() error {
		pod := c.get("Pod", database.namespace(), name)
		return expect(pod.condition("PodScheduled") != nil || pod.text("spec", "nodeName") != "", "it has not")
	})
	// A second pod of a class on one node would block its drain, and leave another node without a coordinator.
	if node := c.get("Pod", database.namespace(), name).text("spec", "nodeName"); node != "" {
		c.t.Fatalf("a replacement has started on %s, although every node has a pod of its class", node)
	}
	c.delete(old)

	allRun := func() error { return c.runDatabase(c.list(databaseKind)[0]) }
	c.await("the replacement runs", allRun)
	for _, node := range c.list("Node") {
		if node.text("metadata", "labels", "inferadb.com/pool") != "database" {
			continue
		}
		// The stand-in is not the controller of its pods.
		if _, err := c.run("kubectl", "drain", node.name(), "--force", "--ignore-daemonsets", "--delete-emptydir-data", fmt.Sprint("--timeout=", *patience)); err != nil {
			c.t.Fatal(err)
		}
		c.cordon([]object{node}, false)
		c.awaitServersOn(node.name())
		c.await("all servers run again", allRun)
	}
	c.awaitReady("")
}

func (c *cluster) awaitServersOn(node string) {
	c.await(node+" has a server of each of the three classes", func() error {
		servers := slices.DeleteFunc(c.serversOn(c.get("Node", "", node)), func(pod object) bool { return !pod.is("Ready") })
		return expect(len(servers) == 3, "it has %d", len(servers))
	})
}

func (c *cluster) serversOn(node object) []object {
	return slices.DeleteFunc(c.servers(), func(pod object) bool { return pod.text("spec", "nodeName") != node.name() })
}

func (c *cluster) servers() []object {
	return slices.DeleteFunc(c.list("Pod"), func(pod object) bool {
		return pod.text("metadata", "labels", "foundationdb.org/fdb-cluster-name") == ""
	})
}

// domainOf returns the zone of a pod, or its node in a cloud that has only one zone.
func (c *cluster) domainOf(pod object) string {
	node := c.get("Node", "", pod.text("spec", "nodeName"))
	if c.cloud() == "digitalocean" {
		return node.name()
	}
	return node.text("metadata", "labels", zoneLabel)
}

func (c *cluster) cordon(nodes []object, isCordoned bool) {
	for _, node := range nodes {
		check(c.patch(node, object{"spec": object{"unschedulable": isCordoned}}))
		c.await("the node has the scheduler's taint, or has lost it", func() error {
			if slices.ContainsFunc(c.get("Node", "", node.name()).list("spec", "taints"), func(taint object) bool {
				return taint.text("key") == "node.kubernetes.io/unschedulable"
			}) != isCordoned {
				return errors.New("it is unchanged")
			}
			return nil
		})
	}
}

// recreate deletes the selected pods, and waits until the operator's stand-in has created new ones that are as expected.
func (c *cluster) recreate(pods []object, isSelected, isExpected func(object) bool) {
	pods = slices.DeleteFunc(slices.Clone(pods), func(pod object) bool { return !isSelected(pod) })
	for _, pod := range pods {
		c.delete(pod)
	}
	c.await("the scheduler has decided about the new pods", func() (err error) {
		for _, old := range pods {
			pod := c.get("Pod", old.namespace(), old.name())
			if pod.text("metadata", "uid") == old.text("metadata", "uid") || !isExpected(pod) {
				err = errors.Join(err, fmt.Errorf("%s: %v", old.id(), pod.condition("PodScheduled")))
			}
		}
		return err
	})
}

func (c *cluster) delete(o object) {
	check(must(c.resource(o)).Delete(c.ctx, o.name(), metav1.DeleteOptions{}))
}
