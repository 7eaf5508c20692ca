// Package live lets Flux reconcile clusters of flux/ on a real control plane. Start with TestClusters.
// docs/develop/testing.md lists what is real and what is a stand-in.
package live

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/klog/v2"
)

var (
	repository  = flag.String("repository", "", "absolute path of the working tree")
	deployment  = flag.String("deployment", "", "absolute path of a user's repository with the cluster, for TestServe")
	build       = flag.String("build", "", "absolute path of the directory with bin/ and charts/")
	definitions = flag.String("definitions", "", "absolute path of the custom resource definitions, as GROUP/PLURAL.yaml")
	clusters    = flag.String("clusters", "", "directories of flux/clusters, separated by spaces")
	logs        = flag.String("logs", "", "name of the folder for logs, instead of that of the cluster")
	patience    = flag.Duration("patience", 90*time.Second, "how long to wait while nothing happens")
)

func TestClusters(t *testing.T) {
	if *clusters == "" {
		t.Fatal("run this test with `cargo xtask test --suite flux-live`")
	}
	klog.SetLogger(klog.Logger{}) // watches complain when the API server stops
	for name := range strings.FieldsSeq(*clusters) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, name)
			s := c.bootstrap(*repository)

			step := func(name string, test func(*source)) {
				start := time.Now()
				test(s)
				t.Logf("%s (%s)", name, time.Since(start).Round(time.Second))
			}
			step("every Kustomization is ready, and every pod runs", c.testConvergence)
			summary := c.summary()
			if c.settings.text("FDB_NODES") != "1" {
				step("database pods restart while a zone is down, and keep their nodes", c.testDatabasePlacement)
				step("after a replacement, every database node can be drained", c.testDrainsAfterReplacement)
			}
			step("a second reconciliation only reverts drift", c.testSecondReconciliation)
			step("a broken commit is not ready, and its fix prunes a file", c.testBrokenCommit)
			step("without any file, only protected objects remain", c.testProtection)
			fmt.Print(summary)
		})
	}
}

// startCluster starts a cluster without Flux, as Terraform leaves it.
func startCluster(t *testing.T, name string) *cluster {
	c := newCluster(t, name)
	c.startWithoutFlux()
	return c
}

func (c *cluster) startWithoutFlux() {
	talos := readMachineConfig(c.settings.text("PROFILE"))
	c.startControlPlane(talos)
	c.startServices()
	c.startNodes(talos)
	c.startTalos(talos)
	c.startHelm()
	c.startOperators()
}

// startOperators starts the stand-ins for operators whose pods run nothing.
func (c *cluster) startOperators() {
	c.standIn("PersistentVolumeClaim", c.provision)
	c.startCertManager()
	if *appPrograms == "" {
		c.startExternalSecrets()
	}
	c.startEnvoyGateway()
	c.startFoundationDB()
	c.startFlagger()
	c.standIn(releaseKind, c.createPrometheus)
}

func (c *cluster) testConvergence(*source) {
	c.awaitReady("")
	c.startCronJobs()
	c.await("every workload runs, and no stand-in waits", func() (err error) {
		for _, kustomization := range c.list(kustomizationKind) {
			for _, o := range c.appliedBy(kustomization) {
				if problem := c.problem(o); problem != nil {
					err = errors.Join(err, fmt.Errorf("%s: %w", o.id(), problem))
				}
			}
		}
		return errors.Join(err, c.workloadsRun())
	})
	c.awaitReady("") // a Secret that arrives late can start another reconciliation
}

// testSecondReconciliation finds fields that Flux and another controller both set. One manual change shows that changes are
// noticed.
func (c *cluster) testSecondReconciliation(*source) {
	before := len(read(c.log("kustomize-controller")))
	drift := object{"metadata": object{"labels": object{"pod-security.kubernetes.io/enforce-version": nil, "pod-security.kubernetes.io/warn": nil}}}
	if err := c.patch(c.get("Namespace", "", "inferadb"), drift); err != nil {
		c.t.Fatal(err)
	}
	for _, kustomization := range c.list(kustomizationKind) {
		// One at a time: while a Kustomization is reconciled, those that depend on it are not ready.
		request := c.requestReconciliation(kustomization)
		c.await("the request is handled", func() error {
			if k := c.get(kustomizationKind, kustomization.namespace(), kustomization.name()); k.text("status", "lastHandledReconcileAt") != request || !k.is("Ready") {
				return fmt.Errorf("%s is not ready", k.id())
			}
			return nil
		})
	}

	var changes []string
	applied := map[string]bool{}
	for line := range strings.Lines(read(c.log("kustomize-controller"))[before:]) {
		var record struct {
			Msg, Name string
			Output    map[string]string
		}
		if json.Unmarshal([]byte(line), &record) != nil {
			continue
		}
		if strings.HasPrefix(record.Msg, "garbage collection completed") && strings.Contains(record.Msg, " deleted") {
			changes = append(changes, record.Msg)
		}
		for id, action := range record.Output {
			applied[record.Name] = true
			if action != "unchanged" && action != "skipped" {
				changes = append(changes, id+" "+action)
			}
		}
	}
	slices.Sort(changes)
	if changes = slices.Compact(changes); !slices.Equal(changes, []string{"Namespace/inferadb configured"}) {
		c.t.Fatalf("expected that Flux only reverts the change to the Namespace inferadb, but it reports:\n%s", strings.Join(changes, "\n"))
	}
	if len(applied) != len(c.list(kustomizationKind)) {
		c.t.Fatalf("the log only has the results of %v", slices.Collect(maps.Keys(applied)))
	}
}

// testBrokenCommit shows that this test notices and explains a fault, and that the fix need not wait for the health check's
// timeout.
func (c *cluster) testBrokenCommit(s *source) {
	overlay := "flux/inferadb/" + c.settings.text("PROFILE")
	file := filepath.Join(s.dir, overlay, "broken.yaml")
	write(file, encode(newWorkload("Deployment", "inferadb", "broken", 1, restrictedPod(object{"app.kubernetes.io/name": "broken"}, object{
		"name": "broken", "image": "ghcr.io/inferadb/broken:v1", "envFrom": []object{{"secretRef": object{"name": "missing"}}},
		"resources": object{"requests": object{"cpu": "10m", "memory": "16Mi"}, "limits": object{"memory": "16Mi"}},
	}))))
	s.edit(overlay+"/kustomization.yaml", "\nresources:\n", "\nresources:\n  - broken.yaml\n")
	c.push(s)
	c.await("the diagnosis names the missing Secret", func() error {
		diagnosis := strings.Join(c.diagnosis(), "\n")
		if c.get(kustomizationKind, fluxNamespace, "apps").is("Ready") ||
			!strings.Contains(diagnosis, "waits for Deployment inferadb/broken") || !strings.Contains(diagnosis, "Secret inferadb/missing does not exist") {
			return errors.New("it does not")
		}
		return nil
	})

	check(os.Remove(file))
	s.edit(overlay+"/kustomization.yaml", "  - broken.yaml\n", "")
	c.awaitReady(c.push(s))
	if c.exists(entry{"Deployment.apps", "inferadb", "broken"}) {
		c.t.Fatal("Deployment inferadb/broken was not pruned")
	}
}

// mustSurvive says which objects must outlive their files. It does not look at the annotation, which is what is being tested.
func mustSurvive(e entry) bool {
	return e.kind == "Namespace" || e.kind == databaseKind || e == entry{"Deployment.apps", "inferadb", "fdb-backup-agent"} || e == entry{releaseKind, "kube-system", "cilium"}
}

// testProtection deletes all files below the root Kustomization in one commit.
func (c *cluster) testProtection(s *source) {
	var protected, others []entry
	for _, kustomization := range c.list(kustomizationKind) {
		if kustomization.name() == fluxNamespace {
			continue
		}
		for _, e := range inventory(kustomization) {
			if mustSurvive(e) {
				protected = append(protected, e)
			} else if c.fetch(e).annotation("kustomize.toolkit.fluxcd.io/prune") != "disabled" {
				others = append(others, e)
			}
		}
		if kustomization.text("spec", "sourceRef", "name") != fluxNamespace {
			continue
		}
		empty := func(kind, version, directory string) {
			check(os.RemoveAll(directory))
			write(filepath.Join(directory, "kustomization.yaml"), encode(object{"apiVersion": "kustomize.config.k8s.io/" + version, "kind": kind, "resources": []string{}}))
		}
		directory := filepath.Join(s.dir, kustomization.text("spec", "path"))
		empty("Kustomization", "v1beta1", directory)
		for _, component := range kustomization.texts("spec", "components") {
			empty("Component", "v1alpha1", filepath.Join(directory, component))
		}
	}
	for _, kind := range []string{"Namespace", releaseKind, databaseKind} {
		if !slices.ContainsFunc(protected, func(e entry) bool { return e.kind == kind }) {
			c.t.Errorf("the tree has no protected %s", kind)
		}
	}

	// Deferred, because a Kustomization that waits for a pruned object never becomes ready.
	defer func() {
		for _, e := range protected {
			if c.ctx.Err() == nil && !c.exists(e) {
				c.t.Errorf("%s %s was pruned", e.kind, key(e.namespace, e.name))
			}
		}
	}()
	c.awaitReady(c.push(s))
	for _, e := range others {
		if c.exists(e) {
			c.t.Errorf("%s %s was not pruned", e.kind, key(e.namespace, e.name))
		}
	}
}

// fetch reads an object from the API server, not from the cache. It returns nil if the object does not exist.
func (c *cluster) fetch(e entry) object {
	resource, _, err := c.mapping(e.kind, "")
	if err != nil {
		return nil
	}
	o, err := c.client.Resource(resource).Namespace(e.namespace).Get(c.ctx, e.name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil
	}
	return must(o, err).Object
}

func (c *cluster) exists(e entry) bool {
	o := c.fetch(e)
	return o != nil && !o.deleted()
}
