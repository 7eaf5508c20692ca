package live

import (
	"regexp"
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
}

var faults = []fault{
	{"engine hangs", "engine", "engine", behave("engine", "hang")},
	{"allow list refuses", "allow list", "engine", func(s scenario) {
		s.change("configs", "SecurityPolicy", "allowed-clients",
			"{op: replace, path: /spec/authorization/rules/0/principal/clientCIDRs, value: [192.0.2.0/24]}")
	}},
	{"policy is invalid", "policy", "engine", func(s scenario) {
		s.create(newObject("gateway.envoyproxy.io/v1alpha1", "SecurityPolicy", "inferadb", "invalid", object{"spec": object{
			"targetRefs": []object{{"group": "gateway.networking.k8s.io", "kind": "HTTPRoute", "name": "inferadb-engine"}},
			"basicAuth":  object{"users": object{"name": "missing"}},
		}}))
	}},
	{"certificate is for another name", "certificate", "engine", func(s scenario) { s.replaceCertificate(authority.files("other.localhost")) }},
	{"route is missing", "route", "engine", func(s scenario) {
		s.change("apps", "Canary", "inferadb-engine", "{op: remove, path: /spec/service/match/0}")
	}},
	{"control hangs", "control", "control", behave("control", "hang")},
	{"rate limit service hangs", "", "", func(s scenario) {
		valkey := []string{"--namespace", gatewayNamespace, "exec", "deployment/valkey", "--", "valkey-cli", "client"}
		s.kubectl(nil, append(valkey, "pause", "600000", "write")...)
		s.Cleanup(func() { s.kubectl(nil, append(valkey, "unpause")...) })
	}},
	{"rate limit service refuses", "rate limit service", "engine", func(s scenario) {
		s.change("apps", "BackendTrafficPolicy", "inferadb-engine", "{op: replace, path: /spec/rateLimit/global/rules/3/limit, value: {requests: 1, unit: Hour}}")
	}},
	{"policy hangs", "policy", "engine", func(s scenario) {
		s.change("apps", "BackendTrafficPolicy", "inferadb-engine", "{op: add, path: /spec/faultInjection, value: {delay: {fixedDelay: 1m}}}")
	}},
	{"certificate is invalid", "certificate", "engine", func(s scenario) { s.replaceCertificate([]byte("invalid"), []byte("invalid")) }},
	{"engine refuses", "engine", "engine", behave("engine", "refuse")},
	{"control refuses", "control", "control", behave("control", "refuse")},
}

func behave(service, behavior string) func(scenario) {
	return func(s scenario) {
		command := []string{"--namespace=inferadb", "exec", "deployment/inferadb-" + service + "-primary", "--", "stand-in", "switch"}
		s.kubectl(nil, append(command, behavior)...)
		s.Cleanup(func() { s.kubectl(nil, append(command, "serve")...) })
	}
}

func (s scenario) replaceCertificate(certificate, key []byte) {
	secret := s.cluster.fetch(publicCertificate)
	check(s.cluster.patch(secret, object{"data": object{"tls.crt": certificate, "tls.key": key}}))
	s.Cleanup(func() { check(s.cluster.patch(secret, pick(secret, "data"))) })
}

func (f fault) test(s scenario) {
	f.cause(s)
	if f.service == "" {
		s.awaitRequests(timeToPage)
		if len(must(s.query(`irate(envoy_cluster_ratelimit_failure_mode_allowed[1m]) > 0`))) == 0 {
			s.Error("the fault has no effect")
		}
		s.record(f.name)
		s.expectNoHarm()
		return
	}
	s.eventually("requests fail", func() error { return expect(s.client.since(s.start, f.service).failed > 0, "none does") })
	onset := s.client.since(s.start, f.service).first.start
	s.awaitRequests(time.Until(onset.Add(timeToPage)))
	s.record(f.name)

	requests, pages := s.client.since(onset, f.service), s.pager.since(s.start)
	s.Log(requests)
	if requests.failed <= requests.sent/2 {
		s.Error("expected that most requests fail")
	}
	if problems := s.problems(); !regexp.MustCompile("(?m)^Hop `[^`]*" + f.hop + "[^`]*`").MatchString(problems) {
		s.Errorf("`status` does not name the hop %s:\n%s", f.hop, problems)
	}
	if len(pages) != 1 || pages[0].time.Sub(onset) > timeToPage {
		s.Fatalf("expected one page within %s of %s, but got %v", timeToPage, onset, pages)
	}
	s.Logf("paged after %s at the normal speed: %s", (pages[0].time.Sub(onset) * speed).Round(time.Second), pages[0].summary)
}
