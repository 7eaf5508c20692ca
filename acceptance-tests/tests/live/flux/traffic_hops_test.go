package live

import (
	"regexp"
	"strings"
	"time"
)

const timeToPage = 5 * time.Minute / speed

var publicCertificate = entry{"Secret", gatewayNamespace, "public-tls"}

// fault breaks a hop until the scenario ends.
type fault struct {
	name    string
	hop     string // what `status` must name
	service string // whose requests fail, or none
	cause   func(scenario)
	then    func(scenario) // runs after the page, while the hop is still broken
}

var faults = []fault{
	{name: "rate limit service hangs", cause: tellValkey("client pause 600000 write", "client unpause")},
	{name: "rate limit service fails", cause: tellValkey("replicaof 127.0.0.1 1", "replicaof no one")},
	{name: "allow list refuses", hop: "allow list", service: "engine", cause: func(s scenario) {
		s.change("configs", jsonPatch("SecurityPolicy", "allowed-clients",
			"{op: replace, path: /spec/authorization/rules/0/principal/clientCIDRs, value: [192.0.2.0/24]}"))
	}},
	{name: "rate limit service refuses", hop: "rate limit service", service: "engine", cause: func(s scenario) {
		s.change("apps", jsonPatch("BackendTrafficPolicy", "inferadb-engine",
			"{op: replace, path: /spec/rateLimit/global/rules/3/limit, value: {requests: 1, unit: Hour}}"))
	}},
	{name: "certificate is for another name", hop: "certificate", service: "engine", cause: func(s scenario) {
		s.replaceCertificate(authority.files("other.localhost"))
	}},
	{name: "certificate is invalid", hop: "certificate", service: "engine", cause: func(s scenario) {
		s.replaceCertificate([]byte("invalid"), []byte("invalid"))
	}},
	{name: "policy hangs", hop: "policy", service: "engine", cause: func(s scenario) {
		s.change("apps", jsonPatch("BackendTrafficPolicy", "inferadb-engine",
			"{op: add, path: /spec/faultInjection, value: {delay: {fixedDelay: 1m}}}",
			// The probe waits for the listener's deadline, whose 15 seconds would count as 150. Clients still give up first.
			"{op: add, path: /spec/timeout/http/maxStreamDuration, value: 3500ms}"))
	}},
	{name: "policy is invalid", hop: "policy", service: "engine", cause: func(s scenario) {
		s.create(newObject("gateway.envoyproxy.io/v1alpha1", "SecurityPolicy", "inferadb", "invalid", object{"spec": object{
			"targetRefs": []object{{"group": "gateway.networking.k8s.io", "kind": "HTTPRoute", "name": "inferadb-engine"}},
			"basicAuth":  object{"users": object{"name": "missing"}},
		}}))
	}},
	{name: "route is missing", hop: "route", service: "engine", cause: func(s scenario) {
		s.change("apps", jsonPatch("Canary", "inferadb-engine", "{op: remove, path: /spec/service/match/0}"))
	}},
	{name: "control refuses", hop: "control", service: "control", cause: behave("control", "refuse")},
	{name: "control hangs", hop: "control", service: "control", cause: behave("control", "hang")},
	{name: "engine hangs", hop: "engine", service: "engine", cause: behave("engine", "hang"), then: scenario.expectDeadline},
	{name: "engine refuses", hop: "engine", service: "engine", cause: behave("engine", "refuse"), then: scenario.changeSymptoms},
	{name: "gateway has no proxy", hop: "gateway", service: "engine", then: scenario.expectCommitsToPass, cause: func(s scenario) {
		s.change("configs", jsonPatch("EnvoyProxy", "public", "{op: replace, path: /spec/provider/kubernetes/envoyDeployment/replicas, value: 0}"))
	}},
}

func behave(service, behavior string) func(scenario) {
	return func(s scenario) {
		s.switchTo(service+"-primary", behavior)
		s.Cleanup(func() { s.switchTo(service+"-primary", "serve") })
	}
}

func tellValkey(command, undo string) func(scenario) {
	return func(s scenario) {
		client := []string{"--namespace", gatewayNamespace, "exec", "deployment/valkey", "--", "valkey-cli", "-e"}
		s.kubectl(nil, append(client, strings.Fields(command)...)...)
		s.Cleanup(func() { s.kubectl(nil, append(client, strings.Fields(undo)...)...) })
	}
}

func (s scenario) replaceCertificate(certificate, key []byte) {
	// A real cert-manager would repair the Secret at once.
	const name = "cert-manager"
	if deployment := s.cluster.get("Deployment.apps", name, name); deployment != nil {
		s.set(s.cluster.get(releaseKind, name, name), object{"spec": object{"suspend": true}}, object{"spec": object{"suspend": nil}})
		s.set(deployment, object{"spec": object{"replicas": 0}}, object{"spec": pick(deployment.at("spec"), "replicas")})
		s.kubectl(nil, "--namespace", name, "wait", "--for=delete", "pods", "--selector=app.kubernetes.io/component=controller")
	}
	secret := s.cluster.fetch(publicCertificate)
	s.set(secret, object{"data": object{"tls.crt": certificate, "tls.key": key}}, pick(secret, "data"))
}

// expectDeadline requires that the gateway answers before the client gives up.
func (s scenario) expectDeadline() {
	if _, err := s.client.call("POST", "/access/v1/evaluation", evaluation); err == nil || err.Error() != "504 upstream request timeout" {
		s.Errorf("expected the timeout of the route, but got: %v", err)
	}
}

// changeSymptoms lets one outage of the engine fire other alerts, which must not page again.
func (s scenario) changeSymptoms() {
	for _, next := range []struct{ behavior, recording string }{
		{"fail", "engine fails"}, {"unverified", "engine cannot verify vaults"}, {"throttle", "engine throttles"},
	} {
		s.switchTo("engine-primary", next.behavior)
		s.awaitRequests(settlingTime)
		s.record(next.recording)
	}
}

func (s scenario) expectCommitsToPass() {
	s.Cleanup(s.commit(nil, jsonPatch("Service", "probe", "{op: add, path: /metadata/annotations, value: {change: applied}}")))
	s.eventually("a commit is applied", s.isApplied)
}

func (f fault) test(s scenario) {
	f.cause(s)
	if f.service == "" {
		s.awaitRequests(timeToPage)
		if len(must(s.query(`sum(irate(envoy_cluster_ratelimit_failure_mode_allowed[1m])) > 4`))) == 0 {
			s.Error("the fault has no effect")
		}
		s.record(f.name)
		s.expectNoHarm()
		return
	}
	s.expectOnePage(f.service, timeToPage)
	s.record(f.name)
	if problems := s.problems(); !regexp.MustCompile("(?m)^Hop `[^`]*" + f.hop + "[^`]*`").MatchString(problems) {
		s.Errorf("`status` does not name the hop %s:\n%s", f.hop, problems)
	}
	if f.then != nil {
		f.then(s)
	}
}

// expectOnePage waits for a page, and lets the requests to a service fail for at least this period. A busy machine delays the page, so
// only the replay of the recording in the suite flux-observability limits that time.
func (s scenario) expectOnePage(service string, period time.Duration) {
	s.eventually("requests fail", func() error { return expect(s.client.since(s.start, service).failed > 0, "none does") })
	onset := s.client.since(s.start, service).first.start
	s.awaitRequests(time.Until(onset.Add(period)))
	s.eventually("a page arrives", func() error { return expect(len(s.pager.since(s.start)) > 0, "none does") })

	requests, pages := s.client.since(onset, service), s.pager.since(s.start)
	s.report("%v", requests)
	if requests.failed <= requests.sent/2 {
		s.Error("expected that most requests fail")
	}
	if len(pages) != 1 {
		s.Errorf("expected one page since %s, but got %d", onset.Format(time.TimeOnly), len(pages))
	}
	for _, page := range pages {
		s.report("paged after %s at the normal speed: %s", (page.time.Sub(onset) * speed).Round(time.Second), page.summary)
	}
}
