package live

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// report collects which stand-ins took part, and what they wait for.
type report struct {
	lock     sync.Mutex
	standIns map[string][]string
	problems map[string]map[int64]error // by the UID of an object, and the number of a stand-in
	started  atomic.Int64               // the number of stand-ins
}

// note records that a stand-in did something.
func (r *report) note(standIn, what string) {
	r.lock.Lock()
	defer r.lock.Unlock()
	if r.standIns == nil {
		r.standIns = map[string][]string{}
	}
	if !slices.Contains(r.standIns[standIn], what) {
		r.standIns[standIn] = append(r.standIns[standIn], what)
	}
}

// setProblem records a stand-in's result for an object, and returns whether it has changed. Several stand-ins can report on one
// object.
func (r *report) setProblem(standIn int64, o object, err error) (changed bool) {
	r.lock.Lock()
	defer r.lock.Unlock()
	uid := o.text("metadata", "uid")
	if fmt.Sprint(r.problems[uid][standIn]) == fmt.Sprint(err) {
		return false
	}
	if r.problems == nil {
		r.problems = map[string]map[int64]error{}
	}
	if r.problems[uid] == nil {
		r.problems[uid] = map[int64]error{}
	}
	r.problems[uid][standIn] = err
	return true
}

func (r *report) problem(o object) error {
	r.lock.Lock()
	defer r.lock.Unlock()
	return errors.Join(slices.Collect(maps.Values(r.problems[o.text("metadata", "uid")]))...)
}

// summary returns what the cluster runs, and the stand-ins that took part.
func (c *cluster) summary() string {
	applied := 0
	var names []string
	for _, kustomization := range c.list(kustomizationKind) {
		applied, names = applied+len(inventory(kustomization)), append(names, kustomization.name())
	}
	text := fmt.Sprintf("%s: ready with %d objects and %d pods: %s\n", c.name, applied, len(c.list("Pod")), strings.Join(names, ", "))
	c.lock.Lock()
	defer c.lock.Unlock()
	for _, name := range slices.Sorted(maps.Keys(c.standIns)) {
		text += fmt.Sprintf("%s: stand-in: %s: %s\n", c.name, name, strings.Join(slices.Sorted(slices.Values(c.standIns[name])), ", "))
	}
	return text
}

// diagnosis says which Kustomization waits for which object, and which pods do not run, each with the reason.
func (c *cluster) diagnosis() (lines []string) {
	for _, kustomization := range c.list(kustomizationKind) {
		ready := kustomization.condition("Ready")
		lines = append(lines, fmt.Sprintf("%s: %s: %s", kustomization.id(), ready.text("reason"), ready.text("message")))
		for _, entry := range c.appliedBy(kustomization) {
			if reason := c.whyNotReady(entry); reason != "" {
				lines = append(lines, fmt.Sprintf("  waits for %s: %s", entry.id(), reason))
			}
		}
	}
	if err := c.workloadsRun(); err != nil {
		lines = append(lines, "Workloads:", "  "+strings.ReplaceAll(err.Error(), "\n", "\n  "))
	}
	return lines
}

// appliedBy returns the cached objects with the labels of a Kustomization. Its inventory is only saved after the health checks.
func (c *cluster) appliedBy(kustomization object) (objects []object) {
	c.mutex.Lock()
	kinds := slices.Sorted(maps.Keys(c.informers))
	c.mutex.Unlock()
	for _, kind := range kinds {
		for _, o := range c.list(kind) {
			if kind != kustomizationKind && o.text("metadata", "labels", "kustomize.toolkit.fluxcd.io/name") == kustomization.name() {
				objects = append(objects, o)
			}
		}
	}
	return objects
}

func (c *cluster) whyNotReady(o object) string {
	if err := c.problem(o); err != nil {
		return strings.ReplaceAll(err.Error(), "\n", "; ")
	}
	if result, err := status.Compute(o.unstructured()); err == nil && result.Status != status.CurrentStatus {
		return result.Message
	}
	return ""
}

// lastWarning returns the newest warning about an object, such as why its controller cannot create pods.
func (c *cluster) lastWarning(o object) string {
	events, _, _ := c.mapping("Event", "")
	list, err := c.client.Resource(events).List(c.t.Context(), metav1.ListOptions{FieldSelector: "type=Warning,involvedObject.uid=" + o.text("metadata", "uid")})
	if err != nil || len(list.Items) == 0 {
		return ""
	}
	return object(list.Items[len(list.Items)-1].Object).text("message")
}
