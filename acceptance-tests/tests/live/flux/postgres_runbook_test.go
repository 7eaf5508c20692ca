package live

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
)

const postgresRunbook = "runbooks/postgres.md"

// provisionWithSize gives each claim a file system of the size that it requests, also after a change.
func (c *cluster) provisionWithSize(claim object) error {
	requests := claim.at("spec", "resources", "requests")
	if claim.text("status", "capacity", "storage") == requests.text("storage") {
		return nil
	}
	folder, size := volumePath(claim), resource.MustParse(requests.text("storage"))
	options := fmt.Sprint("mode=755,size=", size.Value())
	if _, err := os.Stat(folder); err == nil {
		options += ",remount"
	}
	run("mount --mkdir --types tmpfs --options " + options + " tmpfs " + folder)
	if claim.text("status", "phase") != "Bound" {
		return c.provision(claim)
	}
	volume := c.get("PersistentVolume", "", claim.text("spec", "volumeName"))
	return errors.Join(c.patch(volume, object{"spec": object{"capacity": requests}}), c.setStatus(claim, object{"capacity": requests}))
}

func (p postgresScenario) testFullVolume() {
	for _, claim := range p.cluster.list("PersistentVolumeClaim") {
		if claim.text("metadata", "labels", "cnpg.io/cluster") == *p.inUse {
			fill := `fallocate --length "$(df --output=avail --block-size=1 "$0" | tail -1)" "$0/more-data"`
			must(exec.Command("sh", "-c", fill, volumePath(claim)).Output())
		}
	}
	p.eventually("the operator reports the full volume", func() error {
		_, _ = p.sql("SELECT pg_switch_wal()") // until no recycled segment is left
		phase := p.database().text("status", "phase")
		return expect(phase == "Not enough disk space", "%s", phase)
	})
	p.guide.follow(p.T, blocks(postgresRunbook, "Repair a full volume")...)
	p.awaitWrite()
	p.guide.edit("apps/production/shop/postgres.yaml", object{"spec": object{"storage": object{"size": "20Gi"}}})
	p.merge("git commit --all --message 'Enlarge the volumes'")
}

// merge commits with a command, and waits until Flux has applied the commit.
func (p postgresScenario) merge(commit string) {
	p.guide.run(p.T, commit+"; git push origin HEAD:main; flux reconcile source git flux-system")
	p.awaitCommit()
}

func (p postgresScenario) awaitCommit() {
	p.guide.run(p.T, `kubectl -n flux-system wait kustomization/app-shop --timeout=10m \
		--for="jsonpath={.status.lastAppliedRevision}=refs/heads/main@sha1:$(git rev-parse HEAD)"`)
}

// startRestore follows the runbook until a Cluster with this name restores the present. It returns the remaining steps.
func (p postgresScenario) startRestore(name string) (target time.Time, inspect, switchOver [2]string) {
	target = time.Now().Truncate(time.Second).UTC()
	steps := blocks(postgresRunbook, "Restore to a point in time")
	// `validate` would not download the release from the test's registry.
	values := strings.NewReplacer("postgres-v2", name, "2027-01-04T09:30:00Z", target.Format(time.RFC3339), "flux inferadb validate", ":")
	for i := range steps {
		steps[i][1] = values.Replace(steps[i][1])
	}
	p.awaitWrite()
	p.guide.follow(p.T, steps[0])
	p.awaitBackup(target.Add(3 * time.Second))
	p.guide.follow(p.T, steps[1:4]...)
	return target, steps[4], steps[5]
}

func (p postgresScenario) testBrokenBackup() {
	const name = "postgres-v1"
	files := must(filepath.Glob(p.host.path("buckets/*/postgres/base/*/data.tar*")))
	for _, file := range files {
		content := []byte(read(file))
		write(file, content[:len(content)/2])
		defer write(file, content)
	}
	primary := p.primary()
	p.startRestore(name)
	p.eventually("the restore has failed", func() error {
		return expect(slices.ContainsFunc(p.cluster.list("Pod"), func(pod object) bool {
			return pod.text("metadata", "labels", "cnpg.io/cluster") == name && pod.text("status", "phase") == "Failed"
		}), "no pod has, with the backups %v", files)
	})
	p.merge("git revert --no-commit HEAD; git commit --message 'Give up the restore' --message 'Accept-Data-Loss: shop/" + name + "'")
	p.kubectl(nil, "-n", "shop", "wait", "cluster/"+name, "--for=delete", "--timeout=5m")
	if now := p.primary(); now.text("metadata", "uid") != primary.text("metadata", "uid") {
		p.Errorf("%s has replaced the primary", now.id())
	}
}

func (p postgresScenario) testRestore() {
	target, inspect, switchOver := p.startRestore("postgres-v2")
	p.guide.follow(p.T, inspect)
	if lost := p.lost(p.notes()); len(lost) > 0 {
		p.Fatalf("the running database has lost %d writes before the switch", len(lost))
	}
	switching := time.Now()
	p.guide.follow(p.T, switchOver)
	p.awaitCommit() // the stand-in for the Flux CLI also returns while a dependency is not ready
	p.kubectl(nil, "-n", "shop", "rollout", "status", "deployment/shop", "--timeout=5m")
	p.awaitRequests(15 * time.Second) // the old pods end
	switched := time.Now()
	*p.inUse = "postgres-v2"
	p.awaitBackup(switched)

	// A write is acknowledged up to three seconds after its commit.
	isUndone := func(n note) bool { return n.time.After(target.Add(3*time.Second)) && n.time.Before(switching) }
	undone := slices.DeleteFunc(p.notes(), func(n note) bool { return !isUndone(n) })
	if count := len(undone); count == 0 || len(p.lost(undone)) != count {
		p.Errorf("expected that the restore has undone all %d later writes", count)
	}
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.acknowledged = slices.DeleteFunc(p.acknowledged, func(n note) bool { return n.time.After(target) && n.time.Before(switched) })
}
