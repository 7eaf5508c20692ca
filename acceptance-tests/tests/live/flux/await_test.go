package live

import (
	"context"
	"errors"
	"sync"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/tools/cache"
)

// silentInformer has objects, and sends no events.
type silentInformer struct {
	cache.SharedIndexInformer
	store cache.Store
}

func (silentInformer) HasSynced() bool         { return true }
func (i silentInformer) GetStore() cache.Store { return i.store }

// A stand-in can find a problem after the API server's last event.
func TestAwaitWakesForAProblem(t *testing.T) {
	pod := newObject("v1", "Pod", "default", "web", nil)
	pods := cache.NewStore(cache.MetaNamespaceKeyFunc)
	check(pods.Add(pod.unstructured()))
	c := &cluster{t: t}
	c.builtIn = meta.NewDefaultRESTMapper(nil)
	c.informers = map[string]cache.SharedIndexInformer{"Pod": silentInformer{store: pods}, definitionKind: silentInformer{store: cache.NewStore(nil)}}
	c.ctx, c.stop = context.WithCancelCause(t.Context())

	waiting := make(chan struct{})
	startWaiting := sync.OnceFunc(func() { close(waiting) })
	c.standIn("Pod", func(object) error {
		<-waiting
		return errors.New("its Secret does not exist")
	})
	c.await("the pod has a problem", func() error {
		defer startWaiting()
		if c.problem(pod) == nil {
			return errors.New("it has none")
		}
		return nil
	})
}
