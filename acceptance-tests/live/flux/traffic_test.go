package live

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/discovery"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/restmapper"
	"k8s.io/client-go/tools/clientcmd"
)

var (
	kubeconfigFile = flag.String("cluster-kubeconfig", "", "kubeconfig of the cluster that TestTraffic breaks")
	gatewayAddress = flag.String("gateway", "127.0.0.1:8443", "HTTPS address of its gateway")
	plugin         = flag.String("plugin", "", "absolute path of flux-inferadb")
	recordings     = flag.String("record", "", "directory for the series that Prometheus has during each outage")
)

// TestTraffic runs the scenarios on a cluster of dev that has the tree of prepareTree: docs/testing-with-traffic.md
func TestTraffic(t *testing.T) {
	if *kubeconfigFile == "" {
		t.Skip("it needs a cluster")
	}
	runScenarios(t, *kubeconfigFile, *gatewayAddress)
}

// scenario is one test, with the client and the pager that all share.
type scenario struct {
	*testing.T
	cluster    *cluster
	kubeconfig string
	client     *client
	pager      *pager
	start      time.Time
}

func runScenarios(t *testing.T, kubeconfig, gateway string) {
	c := &cluster{t: t, config: must(clientcmd.BuildConfigFromFlags("", kubeconfig))}
	c.ctx, c.stop = context.WithCancelCause(t.Context())
	c.client = must(dynamic.NewForConfig(c.config))
	c.builtIn = restmapper.NewDiscoveryRESTMapper(must(restmapper.GetAPIGroupResources(must(discovery.NewDiscoveryClientForConfig(c.config)))))
	if err := c.need("Service", "inferadb", "stand-in-store"); err != nil {
		t.Fatalf("the scenarios only break a cluster that runs the stand-in: %v", err)
	}

	s := scenario{T: t, cluster: c, kubeconfig: kubeconfig, pager: startPager(t), client: &client{gateway: gateway, roots: x509.NewCertPool()}}
	s.client.roots.AppendCertsFromPEM(as[[]byte](c.fetch(publicCertificate).get("data", "ca.crt")))
	s.client.http = s.client.from("10.5.1.1")
	s.eventually("the client has registered", s.client.register)
	go s.client.run(t.Context())
	s.awaitHealth()
	s.awaitRequests(3 * time.Minute / speed) // alerts compare with the usual traffic
	s.record("healthy")

	run := func(name string, test func(scenario)) {
		t.Run(name, func(t *testing.T) {
			own := s
			own.T, own.start = t, time.Now()
			// It runs after the cleanups of the test, which repair the fault.
			t.Cleanup(func() {
				own.awaitHealth()
				if pages := own.pager.since(own.start); len(pages) > 1 {
					t.Errorf("one cause has paged more than once: %v", pages)
				}
			})
			test(own)
		})
	}
	run("routes", scenario.testRoutes)
	run("good release", scenario.testGoodRelease)
	for _, behavior := range []string{"hang", "fail", "slow", "refuse"} {
		run("release/"+behavior, func(s scenario) { s.testBadRelease(behavior) })
	}
	run("release/hang later", scenario.testReleaseThatHangsLater)
	run("proxy rollout", scenario.testProxyRollout)
	run("watches", scenario.testWatches)
	run("registry outage", scenario.testRegistryOutage)
	for _, fault := range faults {
		run("hop/"+fault.name, fault.test)
	}
}

func expect(condition bool, format string, args ...any) error {
	if condition {
		return nil
	}
	return fmt.Errorf(format, args...)
}

func (s scenario) eventually(what string, pending func() error) {
	s.Helper()
	deadline := time.Now().Add(5 * time.Minute)
	for err := pending(); err != nil; err = pending() {
		if time.Now().After(deadline) {
			s.Fatalf("expected that %s, but: %v", what, err)
		}
		time.Sleep(2 * time.Second)
	}
}

// awaitRequests waits until the client has results for a period.
func (s scenario) awaitRequests(period time.Duration) {
	end := time.Now().Add(period)
	s.eventually("the client sends requests", func() error { return expect(s.client.since(end).sent > 0, "it does not") })
}

func (s scenario) kubectl(input object, args ...string) string {
	s.Helper()
	cmd := exec.Command(filepath.Join(*build, "bin/kubectl"), append([]string{"--kubeconfig", s.kubeconfig}, args...)...)
	cmd.Stdin = bytes.NewReader(encode(input))
	output, err := cmd.CombinedOutput()
	if err != nil {
		s.Fatalf("kubectl %v: %v: %s", args, err, output)
	}
	return string(output)
}

// create adds an object until the scenario ends.
func (s scenario) create(o object) {
	s.kubectl(o, "create", "--filename=-")
	s.Cleanup(func() { s.kubectl(o, "delete", "--filename=-") })
}

// change lets Flux apply a JSON patch to an object of a Kustomization, as a commit would. The end of the scenario reverts it.
func (s scenario) change(layer, kind, name, patch string) (revert func()) {
	set := func(patches []object) {
		check(s.cluster.patch(s.cluster.get(kustomizationKind, fluxNamespace, layer), object{"spec": object{"patches": patches}}))
	}
	before := s.cluster.fetch(entry{kustomizationKind, fluxNamespace, layer}).list("spec", "patches")
	set(append(slices.Clone(before), object{"target": object{"kind": kind, "name": name}, "patch": "- " + patch}))
	revert = func() { set(before) }
	s.Cleanup(revert)
	return revert
}

// query asks Prometheus.
func (s scenario) query(expression string) ([]object, error) {
	answer, err := must(discovery.NewDiscoveryClientForConfig(s.cluster.config)).RESTClient().Get().
		AbsPath("/api/v1/namespaces/monitoring/services/prometheus-operated:9090/proxy/api/v1/query").Param("query", expression).DoRaw(s.cluster.ctx)
	if err != nil {
		return nil, err
	}
	return as[object](json.RawMessage(answer)).list("data", "result"), nil
}

func (s scenario) awaitAlert(name string) {
	s.eventually(name+" fires", func() error {
		alerts, err := s.query(fmt.Sprintf(`ALERTS{alertname=%q, alertstate="firing"}`, name))
		return cmp.Or(err, expect(alerts != nil, "it does not"))
	})
}

// problems returns those of `flux inferadb status`, one on each line.
func (s scenario) problems() (lines string) {
	cmd := exec.Command(*plugin, "status", "dev", "--output=json", "--kubeconfig=dev-local="+s.kubeconfig)
	var stderr strings.Builder
	cmd.Dir, cmd.Stderr = *repository, &stderr
	output, err := cmd.Output()
	if !json.Valid(output) {
		s.Fatalf("status: %v: %s", err, &stderr)
	}
	for _, problem := range as[object](json.RawMessage(output)).list("clusters")[0].list("problems") {
		if !strings.Contains(problem.text("cause"), "`--kubeconfig` gives no access to Talos") {
			lines += problem.text("subject") + ": " + problem.text("cause") + "\n"
		}
	}
	return lines
}

func (s scenario) awaitHealth() {
	s.eventually("no page is open, and `status` is healthy", func() error {
		alerts, err := s.query(`ALERTS{alertstate="firing", severity!="none"}`)
		recent := s.client.since(time.Now().Add(-5 * time.Second))
		if err := cmp.Or(err, expect(alerts == nil, "%v", alerts), expect(recent.failed == 0, "%v", recent), s.pager.isQuiet()); err != nil {
			return err
		}
		problems := s.problems()
		return expect(problems == "", "%s", problems)
	})
}

// expectNoHarm fails the test if a request has failed or somebody was paged.
func (s scenario) expectNoHarm() {
	s.Helper()
	requests, pages := s.client.since(s.start), s.pager.since(s.start)
	s.Log(requests)
	if requests.sent == 0 || requests.failed > 0 || len(pages) > 0 {
		s.Errorf("expected no harm. Pages: %v", pages)
	}
}

// record saves the series of the gateway, the probe and Flagger, in the format of ../observability/testdata/healthy.txt.
func (s scenario) record(name string) {
	if *recordings == "" {
		return
	}
	catalog := parse(read(*repository, "flux/observability/metrics.yaml"))[0]
	var lines []string
	for kind, format := range map[string]string{"counters": fmt.Sprintf("rate(%%s[%ds])", 120/speed), "gauges": "%s"} {
		metrics := merged(catalog.at("envoy", kind), catalog.at("probe", kind), catalog.at("flagger", kind))
		delete(metrics, "inferadb_probe_timestamp_seconds")
		for metric := range metrics {
			series := metric + `{envoy_cluster_name=~"|httproute/inferadb/inferadb-(engine|control)/.+", envoy_http_conn_manager_prefix=~"|https.*", le=~"|200.0|.Inf"}`
			for _, sample := range must(s.query(fmt.Sprintf("round(sum by (%s) ("+format+"), 0.01)", strings.Join(metrics.texts(metric), ","), series))) {
				var labels []string
				for label, value := range sample.at("metric") {
					labels = append(labels, fmt.Sprintf("%s=%q", label, value))
				}
				slices.Sort(labels)
				lines = append(lines, fmt.Sprintf("%s{%s} = %s\n", metric, strings.Join(labels, ", "), sample["value"].([]any)[1]))
			}
		}
	}
	slices.Sort(lines)
	write(filepath.Join(*recordings, strings.ReplaceAll(name, " ", "-")+".txt"), []byte(strings.Join(lines, "")))
}
