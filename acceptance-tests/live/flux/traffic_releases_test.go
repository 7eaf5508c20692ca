package live

import (
	"fmt"
	"slices"
	"time"
)

// registryOutage cuts Flux off from all charts. The tree of dev comes from another port.
var registryOutage = newObject("cilium.io/v2", "CiliumNetworkPolicy", fluxNamespace, "registry-outage", object{"spec": parse(`
endpointSelector: {}
egressDeny: [{toEntities: [world], toPorts: [{ports: [{port: "443", protocol: TCP}]}]}]`)[0]})

func (s scenario) canary() object {
	return s.cluster.get("Canary.flagger.app", "inferadb", "inferadb-engine").at("status")
}

func (s scenario) awaitPhase(phases ...string) {
	s.Helper()
	s.eventually(fmt.Sprint("the canary is ", phases), func() error {
		return expect(slices.Contains(phases, s.canary().text("phase")), "%v", s.canary())
	})
}

func (s scenario) expectResult(phase string) {
	s.Helper()
	s.awaitPhase("Succeeded", "Failed")
	if s.canary().text("phase") != phase {
		s.Errorf("the canary is not %s:\n%s", phase, s.kubectl(nil, "--namespace=inferadb", "events", "--for=canary/inferadb-engine"))
	}
}

// release starts the canary of an engine with one of the stand-in's behaviors.
func (s scenario) release(behavior string) (revert func()) {
	revert = s.change("apps", "Deployment", "inferadb-engine",
		"{op: add, path: /spec/template/spec/containers/0/env/-, value: {name: STAND_IN_BEHAVIOR, value: "+behavior+"}}")
	s.awaitPhase("Progressing")
	return revert
}

func (s scenario) testGoodRelease() {
	revert := s.release("serve")
	s.expectResult("Succeeded")
	revert()
	s.awaitPhase("Progressing")
	s.expectResult("Succeeded")
	s.expectNoHarm()
}

func (s scenario) testBadRelease(behavior string) {
	s.release(behavior)
	s.expectResult("Failed")
	s.awaitAlert("CanaryFailed")
	s.expectNoHarm()
}

// testReleaseThatHangsLater passes the probe's first check, so it reaches clients.
func (s scenario) testReleaseThatHangsLater() {
	s.release("serve")
	s.eventually("clients reach the canary", func() error { return expect(s.canary().number("canaryWeight") > 0, "%v", s.canary()) })
	s.kubectl(nil, "--namespace=inferadb", "exec", "deployment/inferadb-engine", "--", "stand-in", "switch", "hang")
	start := time.Now()
	s.expectResult("Failed")
	requests := s.client.since(start, "engine")
	s.Log(requests)
	if requests.failed == 0 || requests.failed > requests.sent/4 {
		s.Error("expected that only the share of the first steps fails")
	}
}

func (s scenario) testRegistryOutage() {
	c := s.cluster
	reconcile := func(objects ...object) {
		for _, o := range objects {
			request := c.requestReconciliation(o)
			s.eventually(o.id()+" is reconciled", func() error {
				status := c.get(kindOf(o), o.namespace(), o.name()).at("status")
				return expect(status.text("lastHandledReconcileAt") == request, "%v", status["conditions"])
			})
		}
	}
	refreshCharts := func() {
		for _, release := range c.list(releaseKind) {
			_, _, chart := c.chartOf(release)
			reconcile(c.fetch(chart), release)
		}
	}
	annotation := func(expected string) func() error {
		return func() error {
			actual := c.get("Service", "inferadb", "probe").annotation("change")
			return expect(actual == expected, "the annotation is %q", actual)
		}
	}
	revert := s.change("apps", "Service", "probe", "{op: add, path: /metadata/annotations, value: {change: bad}}")
	s.eventually("the change is applied", annotation("bad"))

	s.Cleanup(refreshCharts)
	s.create(registryOutage)
	refreshCharts()
	if c.get(releaseKind, gatewayNamespace, "envoy-gateway").is("Ready") {
		s.Fatal("the outage has no effect")
	}
	// A commit goes through each of them.
	for _, layer := range []string{"sources", "controllers", "configs", "database"} {
		reconcile(c.get(kustomizationKind, fluxNamespace, layer))
	}
	revert()
	s.eventually("the revert is applied", annotation(""))
	s.expectNoHarm()
}
