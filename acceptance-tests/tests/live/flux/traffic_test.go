package live

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os/exec"
	"path"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/discovery"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/restmapper"
	"k8s.io/client-go/tools/clientcmd"
)

var (
	kubeconfigFile = flag.String("cluster-kubeconfig", "", "kubeconfig of the cluster that TestTraffic breaks")
	gatewayAddress = flag.String("gateway", "127.0.0.1:8443", "HTTPS address of its gateway")
	plugin         = flag.String("plugin", "", "absolute path of flux-inferadb")
	treeRegistry   = flag.String("registry", "", "address of the registry with its tree. If empty, the one that Flux uses")
)

// TestTraffic runs the scenarios on a cluster of dev that has the tree of prepareTree: docs/develop/testing.md
func TestTraffic(t *testing.T) {
	if *kubeconfigFile == "" {
		t.Skip("it needs a cluster")
	}
	runScenarios(t, cmp.Or(*deployment, *repository), *kubeconfigFile, *gatewayAddress, *treeRegistry)
}

// scenario is one test, with the client and the pager that all share.
type scenario struct {
	*testing.T
	cluster    *cluster
	root       string // of the repository with the environment
	manifests  string // the folder that commits change
	kubeconfig string
	registry   string
	client     *client
	pager      *pager
	start      time.Time
}

func newScenario(t *testing.T, root, kubeconfig, gateway, registry string) scenario {
	s := connect(t, root, kubeconfig, gateway)
	s.registry, s.pager = registry, startPager(t)
	return s
}

// connect returns a scenario without a pager.
func connect(t *testing.T, root, kubeconfig, gateway string) scenario {
	c := &cluster{t: t, config: must(clientcmd.BuildConfigFromFlags("", kubeconfig))}
	c.ctx, c.stop = context.WithCancelCause(t.Context())
	c.config.QPS, c.config.WarningHandler = -1, rest.NoWarnings{}
	c.client = must(dynamic.NewForConfig(c.config))
	c.builtIn = restmapper.NewDiscoveryRESTMapper(must(restmapper.GetAPIGroupResources(must(discovery.NewDiscoveryClientForConfig(c.config)))))

	return scenario{T: t, cluster: c, root: root, kubeconfig: kubeconfig, client: newClient(gateway), start: time.Now()}
}

func runScenarios(t *testing.T, root, kubeconfig, gateway, registry string) {
	s := newScenario(t, root, kubeconfig, gateway, registry)
	switch {
	case *supplied != "":
		s.testDatabase(t)
	case *ownApps:
		s.testApps(t)
	default:
		s.testInferaDB(t)
	}
}

func (s scenario) testInferaDB(t *testing.T) {
	if err := s.cluster.need("Service", "inferadb", "stand-in-store"); err != nil {
		t.Fatalf("the scenarios only break a cluster that runs the stand-in: %v", err)
	}
	s.manifests = "flux/inferadb/dev"
	s.client.roots.AppendCertsFromPEM(as[[]byte](s.cluster.fetch(publicCertificate).get("data", "ca.crt")))
	s.eventually("the client has registered", s.client.register)
	go s.client.run(t.Context(), (*client).useInferaDB)
	s.awaitRequests(settlingTime) // alerts compare with the usual traffic
	s.awaitHealth()

	// The groups take equally long, and each can have its own cluster.
	t.Run("releases", func(t *testing.T) {
		s.run(t, "routes", scenario.testRoutes)
		s.run(t, "good", scenario.testGoodRelease)
		s.run(t, "hanging", behaviors{"engine": "hang", "control": "fail", "dashboard": "slow"}.testRollback)
		s.run(t, "refusing", behaviors{"engine": "refuse", "control": "slow", "dashboard": "hang"}.testRollback)
		s.run(t, "slow without registries", behaviors{"engine": "slow", "control": "refuse", "dashboard": "fail"}.testRegistryOutage)
		s.run(t, "failing", scenario.testFailingRelease)
		s.run(t, "proxy", scenario.testProxyRollout)
		s.run(t, "policy violation", scenario.testViolation)
		s.run(t, "hanging later", scenario.testReleaseThatHangsLater)
		s.run(t, "fix for an outage", unreadyEngine.test)
	})
	t.Run("outages", func(t *testing.T) {
		s.run(t, "slow upload", scenario.testSlowUpload)
		s.run(t, "watches", scenario.testWatches)
		s.run(t, "standby", scenario.testStandby)
		for _, fault := range faults {
			s.run(t, fault.name, fault.test)
		}
	})
}

// run runs one scenario. If the cluster does not recover, it ends the group.
func (s scenario) run(group *testing.T, name string, test func(scenario)) {
	isHealthy := true
	group.Run(name, func(t *testing.T) {
		s.T, s.start, isHealthy = t, time.Now(), false
		// It runs after the cleanups of the test, which repair the fault.
		t.Cleanup(func() {
			s.awaitHealth()
			isHealthy = true
			requests, pages := s.client.since(s.start), s.pager.since(s.start)
			if len(pages) > min(1, requests.failed) {
				t.Errorf("too many pages: %v, after %v", pages, requests)
			}
			if requests.misrouted > 0 {
				t.Errorf("the dashboard has answered %d requests to an API", requests.misrouted)
			}
		})
		test(s)
	})
	if !isHealthy {
		group.FailNow()
	}
}

// report logs a result with the name of the scenario, because the output of two clusters can be mixed.
func (s scenario) report(format string, args ...any) {
	s.Helper()
	s.Logf("%s, after %s: %s", path.Base(s.Name()), time.Since(s.start).Round(time.Second), fmt.Sprintf(format, args...))
}

func expect(condition bool, format string, args ...any) error {
	if condition {
		return nil
	}
	return fmt.Errorf(format, args...)
}

func (s scenario) eventually(what string, pending func() error) {
	s.Helper()
	deadline := time.Now().Add(*patience)
	progress := time.Tick(time.Minute)
	for err := pending(); err != nil; err = pending() {
		if time.Now().After(deadline) {
			s.Fatalf("expected that %s, but: %v", what, err)
		}
		select {
		case <-progress:
			s.report("waiting until %s: %v", what, err)
		case <-time.After(time.Second):
		}
	}
}

// awaitRequests waits until the client has results for a period.
func (s scenario) awaitRequests(period time.Duration) {
	end := time.Now().Add(period)
	s.eventually("the client sends requests", func() error { return expect(s.client.since(end).sent > 0, "it does not") })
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

func (s scenario) awaitAlert(labels string) {
	s.eventually(labels+" fires", func() error {
		alerts, err := s.query(fmt.Sprintf(`ALERTS{%s, alertstate="firing"}`, labels))
		return cmp.Or(err, expect(alerts != nil, "it does not"))
	})
}

// problems returns those of `flux inferadb status`, one on each line.
func (s scenario) problems() (lines string) {
	settings := s.cluster.get("ConfigMap", fluxNamespace, "cluster-settings").at("data")
	cmd := exec.Command(*plugin, "status", settings.text("ENVIRONMENT"), "--output=json", "--kubeconfig="+settings.text("CLUSTER_NAME")+"="+s.kubeconfig)
	var stderr strings.Builder
	cmd.Dir, cmd.Stderr = s.root, &stderr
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
		if err := cmp.Or(err, expect(alerts == nil, "%v", alerts), expect(recent.failed == 0, "%v", recent), s.pager.isQuiet(), s.isApplied()); err != nil {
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
	s.report("%v", requests)
	if requests.sent == 0 || requests.failed > 0 || len(pages) > 0 {
		s.Errorf("expected no harm. Pages: %v", pages)
	}
}
