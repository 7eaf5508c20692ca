package live

import (
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"time"
)

// registryOutage cuts Flux off from all charts. The tree of dev comes from another port.
var registryOutage = newObject("cilium.io/v2", "CiliumNetworkPolicy", fluxNamespace, "registry-outage", object{"spec": parse(`
endpointSelector: {}
egressDeny: [{toEntities: [world], toPorts: [{ports: [{port: "443", protocol: TCP}]}]}]`)[0]})

var services = []string{"engine", "control", "dashboard"}

// canaryOf returns the Canary of one of InferaDB's services, or of an app.
func canaryOf(service string) (namespace, name string) {
	if slices.Contains(services, service) {
		return "inferadb", "inferadb-" + service
	}
	return service, service
}

func (s scenario) canary(service string) object {
	namespace, name := canaryOf(service)
	return s.cluster.get("Canary.flagger.app", namespace, name).at("status")
}

func (s scenario) awaitPhase(service string, phases ...string) {
	s.Helper()
	s.eventually(fmt.Sprintf("the canary of %s is %v", service, phases), func() error {
		status := s.canary(service)
		return expect(slices.Contains(phases, status.text("phase")), "%v", pick(status, "phase", "canaryWeight", "failedChecks"))
	})
}

// expectCanaries waits until the canaries of the services have started and ended.
func (s scenario) expectCanaries(result string, services ...string) {
	s.Helper()
	for _, service := range services {
		s.awaitPhase(service, "Progressing")
	}
	for _, service := range services {
		s.awaitPhase(service, "Succeeded", "Failed")
		if s.canary(service).text("phase") != result {
			namespace, name := canaryOf(service)
			s.Errorf("the canary of %s is not %s:\n%s", service, result,
				tail(s.kubectl(nil, "--namespace", namespace, "events", "--for=canary/"+name), 10))
		}
	}
}

// release commits a new version that works.
func (s scenario) release(services ...string) (revert func()) {
	return s.commit(nil, jsonPatch("Deployment", "inferadb-("+strings.Join(services, "|")+")", addVariable("RELEASE_"+rand.Text(), "new")))
}

func addVariable(name, value string) string {
	return fmt.Sprintf("{op: add, path: /spec/template/spec/containers/0/env/-, value: {name: %s, value: %s}}", name, value)
}

func (s scenario) testGoodRelease() {
	s.release(services...)
	s.eventually("clients reach the canary", s.hasWeight(30))
	s.record("canary progresses")
	s.expectCanaries("Succeeded", services...)
	s.awaitRequests(settlingTime)
	s.record("healthy")
	s.expectNoHarm()
}

func (s scenario) hasWeight(percentage int64) func() error {
	return func() error {
		return expect(s.canary("engine").number("canaryWeight") >= percentage, "%v", pick(s.canary("engine"), "phase", "failedChecks"))
	}
}

// behaviors is a bad release: what the new version of each service does.
type behaviors map[string]string

func (b behaviors) release(s scenario) (revert func()) {
	var patches []object
	for service, behavior := range b {
		patches = append(patches, jsonPatch("Deployment", "inferadb-"+service, addVariable("STAND_IN_BEHAVIOR", behavior)))
	}
	revert = s.commit(nil, patches...)
	s.Cleanup(revert)
	return revert
}

func (s scenario) expectRollback(services ...string) {
	s.expectCanaries("Failed", services...)
	for _, service := range services {
		_, name := canaryOf(service)
		s.awaitAlert(`alertname="CanaryFailed", name="` + name + `"`)
	}
	problems := s.problems()
	for _, service := range services {
		if _, name := canaryOf(service); !strings.Contains(problems, "rolled back "+name) {
			s.Errorf("`status` does not name the canary of %s:\n%s", service, problems)
		}
	}
}

func (b behaviors) testRollback(s scenario) {
	b.release(s)
	s.expectRollback(services...)
	// Both scenarios end with the same alert, so one recording is enough.
	if b["engine"] == "refuse" {
		s.record("canary has failed")
	}
	s.expectNoHarm()
}

// testRegistryOutage reverts the release while no chart can be downloaded.
func (b behaviors) testRegistryOutage(s scenario) {
	refreshCharts := func() {
		for _, release := range s.cluster.list(releaseKind) {
			_, _, chart := s.cluster.chartOf(release)
			s.reconcile(s.cluster.fetch(chart))
			s.reconcile(release)
		}
	}
	revert := b.release(s)
	s.expectRollback(services...)
	s.Cleanup(refreshCharts)
	s.create(registryOutage)
	refreshCharts()
	revert()
	s.eventually("the revert is applied", s.isApplied)
	if strings.Contains(string(encode(s.cluster.get("Deployment.apps", "inferadb", "inferadb-engine").at("spec"))), "STAND_IN_BEHAVIOR") {
		s.Error("the engine still has the bad version")
	}
	for _, release := range s.cluster.list(releaseKind) {
		if _, _, chart := s.cluster.chartOf(release); chart.kind == "OCIRepository."+sourceGroup && s.cluster.fetch(chart).is("Ready") {
			s.Errorf("the outage has no effect on %s", release.id())
		}
	}
	s.expectNoHarm()
}

// testFailingRelease also fails a canary of control that only has a new Secret. Its repair is another canary.
func (s scenario) testFailingRelease() {
	revert := behaviors{"engine": "fail"}.release(s)
	secret := s.cluster.fetch(entry{"Secret", "inferadb", "control-identity"})
	undo := object{"data": object{"bad": nil}}
	s.set(secret, object{"data": object{"bad": []byte("bad")}}, undo)
	s.switchTo("control", "fail")
	s.expectRollback("engine", "control")
	revert()
	check(s.cluster.patch(secret, undo))
	s.expectCanaries("Succeeded", "control")
	s.expectNoHarm()
}

// testReleaseThatHangsLater passes the probe's first check, so it reaches clients.
func (s scenario) testReleaseThatHangsLater() {
	s.Cleanup(s.release("engine"))
	s.eventually("clients reach the canary", s.hasWeight(10))
	s.switchTo("engine", "hang")
	start := time.Now()
	s.expectCanaries("Failed", "engine")
	requests := s.client.since(start, "engine")
	s.report("%v", requests)
	if requests.failed == 0 || requests.failed > requests.sent/5 {
		s.Error("expected that only the share of the first step fails")
	}
}

// unreadyEngine is repaired as in docs/runbooks/workloads.md#if-the-revert-does-not-arrive.
var unreadyEngine = fault{
	name: "engine is not ready", hop: "engine", service: "engine",
	cause: func(s scenario) { s.switchTo("engine-primary", "unready") },
	then: func(s scenario) {
		s.awaitAlert(`alertname="ServiceDown"`)
		s.release("engine")
		s.awaitPhase("engine", "Progressing") // by default, Flagger would wait for the old version
		skipAnalysis := func(value string) {
			s.kubectl(nil, "--namespace=inferadb", "patch", "canary/inferadb-engine", "--field-manager=flux-client-side-apply",
				"--type=merge", `--patch={"spec": {"skipAnalysis": `+value+`}}`)
		}
		skipAnalysis("true")
		defer skipAnalysis("null")
		s.awaitPhase("engine", "Succeeded")
	},
}
