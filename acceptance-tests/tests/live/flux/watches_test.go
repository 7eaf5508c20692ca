package live

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/dynamic/dynamicinformer"
	"k8s.io/client-go/tools/cache"
)

// Kinds are written as KIND.GROUP.
const definitionKind = "CustomResourceDefinition.apiextensions.k8s.io"

// watches caches every kind that was read once. Stand-ins and assertions run again after each event.
type watches struct {
	builtIn meta.RESTMapper

	mutex     sync.Mutex
	informers map[string]cache.SharedIndexInformer
	event     chan struct{} // closed by the next event
}

func kindOf(o object) string { return o.unstructured().GroupVersionKind().GroupKind().String() }

// mapping returns the resource of a kind, and whether it has namespaces. Without a version, it takes the preferred one.
func (c *cluster) mapping(kind, version string) (schema.GroupVersionResource, bool, error) {
	groupKind := schema.ParseGroupKind(kind)
	if mapping, err := c.builtIn.RESTMapping(groupKind); err == nil {
		return mapping.Resource, mapping.Scope.Name() == meta.RESTScopeNameNamespace, nil
	}
	for _, definition := range c.list(definitionKind) {
		spec := definition.at("spec")
		if spec.text("group") != groupKind.Group || spec.text("names", "kind") != groupKind.Kind || !definition.is("Established") {
			continue
		}
		for _, one := range spec.list("versions") {
			if one.text("name") == version || version == "" && one["storage"] == true {
				resource := schema.GroupVersionResource{Group: groupKind.Group, Version: one.text("name"), Resource: spec.text("names", "plural")}
				return resource, spec.text("scope") == "Namespaced", nil
			}
		}
	}
	return schema.GroupVersionResource{}, false, fmt.Errorf("the kind %s is not defined", kind)
}

func (c *cluster) resource(o object) (dynamic.ResourceInterface, error) {
	resource, namespaced, err := c.mapping(kindOf(o), o.unstructured().GroupVersionKind().Version)
	if namespaced {
		return c.client.Resource(resource).Namespace(o.namespace()), err
	}
	return c.client.Resource(resource), err
}

// store returns the cache of a kind. It is empty while the kind is not defined.
func (c *cluster) store(kind string) cache.Store {
	c.mutex.Lock()
	informer := c.informers[kind]
	c.mutex.Unlock()
	if informer == nil {
		resource, _, err := c.mapping(kind, "")
		if err != nil {
			return cache.NewStore(cache.MetaNamespaceKeyFunc)
		}
		informer = c.watch(kind, resource)
	}
	if !informer.HasSynced() {
		cache.WaitForCacheSync(c.ctx.Done(), informer.HasSynced)
	}
	return informer.GetStore()
}

func (c *cluster) watch(kind string, resource schema.GroupVersionResource) cache.SharedIndexInformer {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.informers == nil {
		c.informers = map[string]cache.SharedIndexInformer{}
	}
	if c.informers[kind] == nil {
		informer := dynamicinformer.NewFilteredDynamicInformer(c.client, resource, "", 0, nil, nil).Informer()
		must(informer.AddEventHandler(cache.ResourceEventHandlerFuncs{
			AddFunc:    func(any) { c.notify() },
			UpdateFunc: func(any, any) { c.notify() },
			DeleteFunc: func(any) { c.notify() },
		}))
		c.informers[kind] = informer
		c.tasks.Go(func() { informer.RunWithContext(c.ctx) })
	}
	return c.informers[kind]
}

// list returns the objects of a kind by name. Callers must not modify them.
func (c *cluster) list(kind string) (objects []object) {
	store := c.store(kind)
	for _, key := range slices.Sorted(slices.Values(store.ListKeys())) {
		if item, exists, _ := store.GetByKey(key); exists {
			objects = append(objects, item.(*unstructured.Unstructured).Object)
		}
	}
	return objects
}

// get returns an object, or nil if it does not exist.
func (c *cluster) get(kind, namespace, name string) object {
	if item, exists, _ := c.store(kind).GetByKey(key(namespace, name)); exists {
		return item.(*unstructured.Unstructured).Object
	}
	return nil
}

// need returns an error unless an object exists and its conditions are true.
func (c *cluster) need(kind, namespace, name string, conditions ...string) error {
	o := c.get(kind, namespace, name)
	if o == nil {
		return fmt.Errorf("%s %s does not exist", schema.ParseGroupKind(kind).Kind, key(namespace, name))
	}
	for _, condition := range conditions {
		if !o.is(condition) {
			return fmt.Errorf("%s is not %s: %s", o.id(), condition, o.condition(condition).text("message"))
		}
	}
	return nil
}

func (w *watches) notify() {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.event != nil {
		close(w.event)
		w.event = nil
	}
}

func (w *watches) nextEvent() <-chan struct{} {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.event == nil {
		w.event = make(chan struct{})
	}
	return w.event
}

// batch is how long events accumulate before they are handled. Handling each one would take the CPU from the controllers.
const batch = 250 * time.Millisecond

// standIn calls a function for each object of a kind after each event. Its last error for an object explains a failed test.
func (c *cluster) standIn(kind string, reconcile func(object) error) {
	number := c.started.Add(1)
	c.tasks.Go(func() {
		for {
			event := c.nextEvent()
			var retry <-chan time.Time
			for _, o := range c.list(kind) {
				if o.deleted() {
					continue
				}
				err := reconcile(o)
				if c.setProblem(number, o, err) {
					c.notify() // assertions read the problems too
				}
				if err != nil {
					retry = time.After(8 * batch) // no event follows when the API server's own caches catch up
				}
			}
			select {
			case <-c.ctx.Done():
				return
			case <-retry:
			case <-event:
				time.Sleep(batch)
			}
		}
	})
}

// await waits until a function returns no error. It gives up after -patience without an event, or after ten times as long in all.
// Whatever changes the function's result must call notify.
func (c *cluster) await(what string, pending func() error) {
	c.t.Helper()
	deadline := time.After(10 * *patience)
	for {
		event := c.nextEvent()
		err := pending()
		if err == nil {
			return
		}
		var cause error
		select {
		case <-event:
			time.Sleep(batch)
			continue
		case <-c.ctx.Done():
			cause = context.Cause(c.ctx)
		case <-time.After(*patience):
			cause = fmt.Errorf("nothing has happened for %s", *patience)
		case <-deadline:
			cause = errors.New("timed out")
		}
		// The cause comes last: a CI often shows only the end of the output.
		c.t.Fatalf("the state of the cluster:\n%s\n\n%v\n\nExpected that %s, but %v. Logs: %s", strings.Join(c.diagnosis(), "\n"), err, what, cause, c.log("*"))
	}
}
