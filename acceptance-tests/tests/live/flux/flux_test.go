package live

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"
)

const (
	fluxNamespace     = "flux-system"
	kustomizationKind = "Kustomization.kustomize.toolkit.fluxcd.io"
	instanceKind      = "FluxInstance.fluxcd.controlplane.io"
	sourceGroup       = "source.toolkit.fluxcd.io"
	// Terraform keeps this source at the commit from which the root Kustomization syncs.
	revisionSource = "revision"
	// source-controller only sees sources with this label. The others are on the internet.
	onLoopback = "flux-live.inferadb.com/on-loopback"
)

// bootstrap does what `flux inferadb bootstrap` and flux-operator do, and returns the source that Flux syncs.
func (c *cluster) bootstrap(root string, edits ...func(*source)) *source {
	s := c.newSource(root, c.fluxInstance(root).at("spec", "sync"))
	for _, edit := range edits {
		edit(s)
	}
	s.publish()
	c.bootstrapFrom(root, s)
	return s
}

func (c *cluster) fluxInstance(root string) object {
	return parse(read(root, "flux/clusters", c.name, "flux-system/flux-instance.yaml"))[0]
}

// bootstrapFrom does the same for a source that has the files.
func (c *cluster) bootstrapFrom(root string, s *source) {
	directory, instance := filepath.Join(root, "flux/clusters", c.name), c.fluxInstance(root)
	s.sync = instance.at("spec", "sync")
	c.defineFlux()

	c.install("kubectl", newObject("v1", "Namespace", "", fluxNamespace, nil), newSecret(fluxNamespace, "sops-age"), instance)
	settings, state := settingsIn(directory)
	c.install("kubectl", settings, state)
	if name := s.sync.text("pullSecret"); name != "" {
		credentials := object{"username": []byte("git"), "password": []byte(s.password), "ca.crt": authority.pem}
		c.install("kubectl", newObject("v1", "Secret", fluxNamespace, name, object{"data": credentials}))
	}

	c.startFlux(instance, s)
	c.playTerraform(s)
}

// playTerraform creates the source of the root Kustomization, as if an apply followed each push.
func (c *cluster) playTerraform(s *source) {
	if s.sync.text("kind") == "GitRepository" {
		c.note("terraform apply", "moves the source `revision` with each push")
		c.install("terraform", s.object(revisionSource))
	}
}

func (c *cluster) defineFlux() {
	if err := c.define("fluxcd.controlplane.io", "*.toolkit.fluxcd.io"); err != nil {
		c.t.Fatal(err)
	}
	c.await("Flux' kinds are defined", c.definitionsAreEstablished)
}

// startFlux plays flux-operator, and starts Flux' real controllers.
func (c *cluster) startFlux(instance object, s *source) {
	c.note("flux-operator", "creates the root source, the root Kustomization and Flux' Deployments from the FluxInstance, with its patches")
	objects := c.objectsOfInstance(instance, s)
	for _, o := range objects {
		if !c.hasPods || o.text("kind") != "Deployment" {
			c.install("flux-operator", o)
		}
	}
	c.standIn(instanceKind, func(instance object) error {
		return c.setStatus(instance, object{"conditions": []object{condition("Ready", "ReconciliationSucceeded", "", nil)}})
	})
	c.runControllers(objects)
}

// runControllers starts Flux' real controllers with the flags of their Deployments. A later flag overrides an earlier one.
func (c *cluster) runControllers(objects []object) {
	argumentsOf := func(controller string, more ...string) (args []string) {
		for _, o := range objects {
			if o.text("kind") == "Deployment" && o.name() == controller {
				args = o.list("spec", "template", "spec", "containers")[0].texts("args")
			}
		}
		return append(append(args, "--metrics-addr=0", "--health-addr=0", "--events-addr=", "--enable-leader-election=false"), more...)
	}
	storage := freeAddress()
	c.serve("source-controller", argumentsOf("source-controller", "--watch-label-selector="+onLoopback,
		"--storage-path="+filepath.Dir(write(c.path("artifacts", "empty"), nil)), "--storage-addr="+storage, "--storage-adv-addr="+storage)...)
	c.serve("kustomize-controller", argumentsOf("kustomize-controller", "--requeue-dependency=1s")...)
	for _, kind := range []string{"OCIRepository", "HelmRepository", "GitRepository"} {
		c.standIn(kind+"."+sourceGroup, c.fetchSource)
	}
}

// objectsOfInstance returns what flux-operator builds. The Deployments run nothing, but occupy the nodes and provide the
// controllers' flags.
func (c *cluster) objectsOfInstance(instance object, s *source) []object {
	kind := s.sync.text("kind")
	objects := []object{
		s.object(fluxNamespace),
		newObject("kustomize.toolkit.fluxcd.io/v1", "Kustomization", fluxNamespace, fluxNamespace, object{"spec": object{
			"interval": "10m", "path": s.sync["path"], "prune": true, "sourceRef": object{"kind": kind, "name": fluxNamespace},
		}}),
	}
	for _, component := range instance.texts("spec", "components") {
		pod := restrictedPod(object{"app": component}, object{
			"name": "manager", "image": instance.text("spec", "distribution", "registry") + "/" + component, "args": []string{"--log-encoding=json"},
			"resources": object{"requests": object{"cpu": "100m", "memory": "64Mi"}, "limits": object{"cpu": "1", "memory": "512Mi"}},
		})
		objects = append(objects, newWorkload("Deployment", fluxNamespace, component, 1, pod))
	}
	write(c.path("instance", "objects.json"), encode(object{"apiVersion": "v1", "kind": "List", "items": objects}))
	write(c.path("instance", "kustomization.yaml"), encode(object{"resources": []string{"objects.json"}, "patches": instance.get("spec", "kustomize", "patches")}))
	built, err := c.run("kustomize", "build", "instance")
	if err != nil {
		c.t.Fatalf("cannot apply the patches of the FluxInstance: %v", err)
	}
	return parse(string(built))
}

// fetchSource marks a source on the internet as ready. It hands the release and local sources over to the real controller.
func (c *cluster) fetchSource(source object) error {
	if source.text("metadata", "labels", onLoopback) != "" {
		return nil
	}
	if source.name() == "release" || strings.Contains(source.text("spec", "url"), "://127.0.0.1:") {
		return c.patch(source, object{"metadata": object{"labels": object{onLoopback: "true"}}})
	}
	c.note("sources that are marked ready", source.name())
	var err error
	if name := source.text("spec", "secretRef", "name"); name != "" {
		err = c.need("Secret", source.namespace(), name)
	}
	return c.setReady(source, "Succeeded", "AuthenticationFailed", err)
}

// setReady sets the status that Flux' kinds have in common, and returns the error.
func (c *cluster) setReady(o object, reason, failure string, err error) error {
	ready := merged(condition("Ready", reason, failure, err), object{"observedGeneration": o.generation()})
	conditions := []object{ready}
	if err != nil {
		// Without this condition, kustomize-controller would not wait.
		conditions = append(conditions, merged(ready, object{"type": "Reconciling", "status": "True", "reason": "ProgressingWithRetry"}))
	}
	return errors.Join(err, c.setStatus(o, object{"observedGeneration": o.generation(), "conditions": conditions}))
}

// requestReconciliation is `flux reconcile` without the wait. It returns the value that the status will report.
func (c *cluster) requestReconciliation(o object) string {
	now := time.Now().Format(time.RFC3339Nano)
	if err := c.patch(o, object{"metadata": object{"annotations": object{"reconcile.fluxcd.io/requestedAt": now}}}); err != nil {
		c.stop(err)
	}
	return now
}

// push publishes the changes of the source and tells Flux, as a webhook would. It returns the end of the revision.
func (c *cluster) push(s *source) string {
	revision := s.publish()
	c.requestReconciliation(c.get(s.sync.text("kind")+"."+sourceGroup, fluxNamespace, fluxNamespace))
	if s.sync.text("kind") == "GitRepository" {
		c.requestReconciliation(c.get("GitRepository."+sourceGroup, fluxNamespace, revisionSource))
	}
	return revision
}

// awaitReady waits until every Kustomization has applied a revision and is ready. A failed one is retried at once, instead of
// after its `retryInterval`, and fails the test at the fourth failure.
func (c *cluster) awaitReady(revision string) {
	c.t.Helper()
	failures, requests := map[string]int{}, map[string]string{}
	c.await("every Kustomization is ready", func() (err error) {
		err = c.need(kustomizationKind, fluxNamespace, fluxNamespace)
		for _, k := range c.list(kustomizationKind) {
			// The cache can be behind the root's status.
			for _, entry := range inventory(k) {
				if entry.kind == kustomizationKind {
					err = errors.Join(err, c.need(entry.kind, entry.namespace, entry.name))
				}
			}
			if k.is("Ready") && k.number("status", "observedGeneration") == k.generation() && strings.HasSuffix(k.text("status", "lastAppliedRevision"), revision) {
				continue
			}
			err = errors.Join(err, fmt.Errorf("%s is not ready", k.id()))
			ready := k.condition("Ready")
			if strings.HasSuffix(ready.text("reason"), "Failed") && k.condition("Reconciling").text("reason") == "ProgressingWithRetry" &&
				strings.HasSuffix(k.text("status", "lastAttemptedRevision"), revision) &&
				(requests[k.name()] == "" || requests[k.name()] == k.text("status", "lastHandledReconcileAt")) {
				c.t.Logf("%s failed: %s", k.id(), ready.text("message"))
				if failures[k.name()]++; failures[k.name()] == 4 {
					c.stop(fmt.Errorf("%s keeps failing", k.id()))
					break
				}
				requests[k.name()] = c.requestReconciliation(k)
			}
		}
		return err
	})
}

// entry is an object that a Kustomization has applied.
type entry struct{ kind, namespace, name string }

func inventory(kustomization object) (entries []entry) {
	for _, one := range kustomization.list("status", "inventory", "entries") {
		// NAMESPACE_NAME_GROUP_KIND, with two underscores for a colon in the name.
		id := one.text("id")
		parts := strings.Split(id, "_")
		last := len(parts) - 1
		name := strings.ReplaceAll(strings.Join(parts[1:last-1], "_"), "__", ":")
		entries = append(entries, entry{strings.TrimSuffix(parts[last]+"."+parts[last-1], "."), parts[0], name})
	}
	return entries
}
