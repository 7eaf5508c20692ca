package live

import (
	"flag"
	"fmt"
	"io"
	"os"
	"testing"

	"k8s.io/klog/v2"
)

var served = flag.String("serve", "", "directory of flux/clusters, for TestServe")

// TestServe provides a cluster to the tests of `flux inferadb bootstrap`. It prints the path of a kubeconfig, and ends when its
// standard input closes. Flux starts once somebody has installed flux-operator and applied a FluxInstance.
func TestServe(t *testing.T) {
	if *served == "" {
		t.Skip("the suite `bootstrap` starts it")
	}
	klog.SetLogger(klog.Logger{})
	c := startCluster(t, *served)
	closed := make(chan struct{})
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		close(closed)
		c.notify()
	}()
	isClosed := func() bool {
		select {
		case <-closed:
			return true
		default:
			return false
		}
	}
	appears := func(kind, name string) bool {
		c.await(name+" is installed", func() error {
			if isClosed() {
				return nil
			}
			return c.need(kind, fluxNamespace, name)
		})
		return !isClosed()
	}
	fmt.Println("kubeconfig:", c.path("kubeconfig"))

	if !appears("Deployment.apps", "flux-operator") {
		return
	}
	c.defineFlux()
	if !appears(instanceKind, "flux") {
		return
	}
	instance := c.get(instanceKind, fluxNamespace, "flux")
	sync := instance.at("spec", "sync")
	c.startFlux(instance, &source{sync: sync, url: sync.text("url")})
	c.standIn(releaseKind, c.adoptOperator)
	select {
	case <-closed:
	case <-c.ctx.Done():
		c.await("the cluster keeps running", c.ctx.Err)
	}
}

// adoptOperator adds the label with which helm-controller marks the objects of a release.
func (c *cluster) adoptOperator(release object) error {
	const label = "helm.toolkit.fluxcd.io/name"
	operator := c.get("Deployment.apps", fluxNamespace, "flux-operator")
	if release.name() != "flux-operator" || !release.is("Ready") || operator.text("metadata", "labels", label) != "" {
		return nil
	}
	return c.patch(operator, object{"metadata": object{"labels": object{label: release.name()}}})
}
