package live

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"k8s.io/klog/v2"
)

// The last commit whose clusters sync their whole folder from the branch.
const beforeRevisions = "777405790"

var handoverPrograms = flag.String("handover-programs", "", "absolute path of the folder with flux-operator, for TestHandover")

// TestHandover gives a running cluster of format 4 today's folder, with the real flux-operator. The test plays Terraform.
func TestHandover(t *testing.T) {
	if *handoverPrograms == "" {
		t.Skip("`make test-apps` starts it")
	}
	klog.SetLogger(klog.Logger{})
	c := startCluster(t, "prod-nyc1")
	s := c.newSource(*repository, c.fluxInstance(*repository).at("spec", "sync"))
	folder := "flux/clusters/" + c.name
	checkOut := func(commit string) {
		check(os.RemoveAll(filepath.Join(s.dir, folder)))
		for file := range strings.FieldsSeq(s.git(*repository, "ls-tree", "-r", "--name-only", commit, folder)) {
			write(filepath.Join(s.dir, file), []byte(s.git(*repository, "show", commit+":"+file)))
		}
		s.edit(folder+"/flux-system/flux-instance.yaml", s.sync.text("url"), s.url)
	}
	merge := func() string {
		commit := s.publish()
		c.requestReconciliation(c.get("GitRepository."+sourceGroup, fluxNamespace, fluxNamespace))
		return commit
	}
	moveRevision := func(commit string) {
		source := s.object(revisionSource)
		source.at("spec")["ref"] = object{"branch": "main", "commit": commit}
		c.install("terraform", source)
	}

	checkOut(beforeRevisions)
	s.publish()
	inFolder := func(file string) object { return parse(read(s.dir, folder, file))[0] }
	c.startOperator(*handoverPrograms, s, merged(inFolder("cluster-settings.yaml"), inFolder("role/settings.yaml")))
	c.testConvergence(s)
	before := c.versions()

	// As after a kill, or on a protected branch, the revision comes long after the commit.
	checkOut("HEAD")
	commit := merge()
	c.await("the root waits for its source, and the database for its role", func() error {
		root, database := c.get(kustomizationKind, fluxNamespace, fluxNamespace), c.get(kustomizationKind, fluxNamespace, "database")
		return expect(root.text("spec", "sourceRef", "name") == revisionSource && !root.is("Ready") && !database.is("Ready"), "not yet")
	})
	moveRevision(commit)
	c.awaitReady(commit)
	after := c.versions()
	for _, id := range slices.Sorted(maps.Keys(before)) {
		if before[id] != after[id] {
			t.Errorf("the handover has changed %s from %s to %s", id, before[id], after[id])
		}
	}

	// A failover reaches the cluster without Terraform, and deploys no setting.
	s.edit(folder+"/cluster-settings.yaml", `DASHBOARD_REPLICAS: "2"`, `DASHBOARD_REPLICAS: "3"`)
	earlier := merge()
	s.edit(folder+"/state/role.yaml", `"active"`, `"standby"`)
	merge()
	awaitStandby := func(replicas string) {
		c.await("the cluster is a standby with "+replicas+" replicas", func() error {
			components := c.get(kustomizationKind, fluxNamespace, "database").texts("spec", "components")
			setting := c.get("ConfigMap", fluxNamespace, "cluster-settings").text("data", "DASHBOARD_REPLICAS")
			return expect(slices.Contains(components, "../roles/standby") && setting == replicas, "it has %v and %s", components, setting)
		})
	}
	awaitStandby("2")
	// The apply of a commit from before the failover does not undo it.
	moveRevision(earlier)
	awaitStandby("3")
}

// versions returns the identity and the generation of each object that a layer has applied, and the identity of each pod.
func (c *cluster) versions() map[string]version {
	versions := map[string]version{}
	for _, kustomization := range c.list(kustomizationKind) {
		for _, o := range c.appliedBy(kustomization) {
			current := version{uid: o.text("metadata", "uid")}
			// An EndpointSlice only inherits the labels of its Service, and follows the pods late.
			if kustomization.name() != fluxNamespace && o.text("kind") != "EndpointSlice" {
				current.generation = fmt.Sprint(o.generation())
			}
			versions[o.id()] = current
		}
	}
	for _, pod := range c.list("Pod") {
		if pod.text("metadata", "deletionTimestamp") == "" && pod.text("metadata", "labels", "job-name") == "" {
			versions[pod.id()] = version{uid: pod.text("metadata", "uid")}
		}
	}
	return versions
}

type version struct{ uid, generation string }
