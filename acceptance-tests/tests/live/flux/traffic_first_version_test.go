package live

import (
	"cmp"
	"path/filepath"
	"strings"
	"time"
)

// testBrokenFirstVersion adds a copy of what `create app --canary` has written, with an image that does not exist.
func (s scenario) testBrokenFirstVersion() {
	const name = "first"
	var deployment object
	for _, file := range []string{"deployment.yaml", "canary.yaml"} {
		manifests := strings.NewReplacer("shop.localhost", "shop.localhost", "shop", name).Replace(read(filepath.Join(s.root, s.manifests, file)))
		for _, o := range parse(strings.Replace(manifests, "/caddy:", "/missing:", 1)) {
			o = merged(o, object{"metadata": object{"namespace": "shop"}})
			switch o.text("kind") {
			case "Deployment":
				deployment = o
			case "Canary": // the shop keeps its requests
				o = merged(o, object{"spec": object{"service": object{"match": []object{{"uri": object{"prefix": "/" + name}}}}}})
			}
			s.create(o)
		}
	}
	primary := func() object { return s.cluster.get("Deployment.apps", "shop", name+"-primary") }
	phase := func() string { return s.cluster.get("Canary.flagger.app", "shop", name).text("status", "phase") }
	s.eventually("Flagger has initialized the Canary", func() error { return expect(phase() == "Initialized", "it is %q", phase()) })

	// The fix comes a day later. Kubernetes and Flagger measure their deadlines from these times.
	s.eventually("the primary has been broken for a day", func() error {
		conditions := as[object](primary()).list("status", "conditions")
		for _, condition := range conditions {
			condition["lastUpdateTime"] = time.Now().Add(-24 * time.Hour).UTC().Format(time.RFC3339)
		}
		return cmp.Or(expect(primary().number("status", "replicas") == 2, "its autoscaler has not started"),
			s.cluster.patch(primary(), object{"status": object{"conditions": conditions}}, "status"))
	})
	s.kubectl(nil, "--namespace=shop", "set", "image", "deployment/"+deployment.name(), name+"=example.com/caddy:2")
	s.eventually("the fix is released", func() error { return expect(phase() == "Succeeded" || phase() == "Failed", "it is %q", phase()) })
	if phase() != "Succeeded" {
		s.Fatal(s.kubectl(nil, "--namespace=shop", "events", "--for=canary/"+name))
	}

	// Scaling needs no release.
	check(s.cluster.patch(s.cluster.get("HorizontalPodAutoscaler.autoscaling", "shop", name), object{"spec": object{"minReplicas": 3}}))
	s.eventually("three pods of the fix serve", func() error {
		return expect(primary().number("status", "availableReplicas") == 3, "%v", primary().at("status"))
	})
	s.expectNoHarm()
}
