package live

import (
	"flag"
	"fmt"
	"io"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"sync/atomic"
	"testing"

	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"
)

var (
	served       = flag.String("serve", "", "directory of flux/clusters, for TestServe")
	forTerraform = flag.Bool("for-terraform", false, "whether the resource inferadb_flux installs Flux, for TestServe")
)

// TestServe provides a cluster to the tests of `flux inferadb bootstrap`. It prints the address of a proxy for the provider and the
// path of a kubeconfig, and ends when its standard input closes. Flux starts once somebody has installed flux-operator and applied a FluxInstance.
// With -for-terraform, Flux starts once its Deployments exist.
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
	fmt.Println("proxy:", c.startProxy())
	fmt.Println("kubeconfig:", c.path("kubeconfig"))

	if *forTerraform {
		check(c.define("fluxcd.controlplane.io")) // as the chart of flux-operator does
		if !appears("Deployment.apps", "source-controller") || !appears("Deployment.apps", "kustomize-controller") {
			return
		}
		c.await("Flux' kinds are defined", c.definitionsAreEstablished)
		c.runControllers(c.list("Deployment.apps"))
	} else {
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
		c.adoptOperator()
	}
	select {
	case <-closed:
	case <-c.ctx.Done():
		c.await("the cluster keeps running", c.ctx.Err)
	}
}

// startProxy does what `kubectl proxy` does, and returns its address on loopback.
func (c *cluster) startProxy() string {
	proxy := httputil.NewSingleHostReverseProxy(must(url.Parse(c.config.Host)))
	proxy.Transport = must(rest.TransportFor(c.config))
	server := httptest.NewServer(proxy)
	c.t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

// adoptOperator adds the label with which helm-controller marks the objects of a release, when it first upgrades that.
func (c *cluster) adoptOperator() {
	var isAdopted atomic.Bool
	c.standIn(releaseKind, func(release object) error {
		if release.name() != "flux-operator" || !release.is("Ready") || isAdopted.Load() {
			return nil
		}
		labels := object{"helm.toolkit.fluxcd.io/name": release.name()}
		err := c.patch(c.get("Deployment.apps", fluxNamespace, release.name()), object{"metadata": object{"labels": labels}})
		isAdopted.Store(err == nil)
		return err
	})
}
