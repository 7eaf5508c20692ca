package live

import (
	"cmp"
	"slices"
)

// testViolation looks where docs/reference/supply-chain.md says that the action `Audit` reports.
func (s scenario) testViolation() {
	pod := restrictedPod(nil, object{"name": "a", "image": "example.org/busybox:1"})
	s.create(newObject("v1", "Pod", "inferadb", "bad", pick(as[object](pod), "spec")))
	s.eventually("its violations are reported", func() error {
		var failures []string
		for _, report := range s.cluster.list("PolicyReport.wgpolicyk8s.io") {
			for _, result := range report.list("results") {
				if report.text("scope", "name") == "bad" && result.text("result") == "fail" {
					failures = append(failures, result.text("policy"))
				}
			}
		}
		slices.Sort(failures)
		return expect(slices.Equal(failures, []string{"allowed-registries", "required-labels"}), "they are %v", failures)
	})
	for _, kind := range []string{"ValidatingPolicy", "ImageValidatingPolicy"} {
		s.eventually("each "+kind+" is ready", func() error {
			policies := s.cluster.list(kind + ".policies.kyverno.io")
			err := expect(policies != nil, "none exists")
			for _, policy := range policies {
				status := policy.at("status", "conditionStatus")
				err = cmp.Or(err, expect(status["ready"] == true, "%s: %v", policy.id(), status))
			}
			return err
		})
	}
}
