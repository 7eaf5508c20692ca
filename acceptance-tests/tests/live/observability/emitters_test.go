package observability

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func get(address string) (string, error) {
	response, err := (&http.Client{Timeout: time.Minute}).Get(address)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s: %s: %s", address, response.Status, body)
	}
	return string(body), err
}

// start runs a server until the test ends, and returns its URL once the path `ready` answers. ADDRESS is a free port.
func start(t *testing.T, name, ready string, arguments ...string) string {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	address := listener.Addr().String()
	check(listener.Close())
	command := exec.CommandContext(t.Context(), program(name))
	for _, argument := range arguments {
		command.Args = append(command.Args, strings.ReplaceAll(argument, "ADDRESS", address))
	}
	var messages bytes.Buffer
	command.Dir, command.Stderr = t.TempDir(), &messages
	check(command.Start())
	exited := make(chan struct{})
	go func() {
		_ = command.Wait()
		close(exited)
	}()
	t.Cleanup(func() { <-exited })
	for deadline := time.After(5 * time.Minute); ; {
		select {
		case <-exited:
			t.Fatalf("%s has exited:\n%s", name, &messages)
		case <-deadline:
			t.Fatalf("%s is not ready", name)
		case <-time.After(100 * time.Millisecond):
			if _, err := get("http://" + address + ready); err == nil {
				return "http://" + address
			}
		}
	}
}

const listen = "--web.listen-address=ADDRESS"

func startPrometheus(t *testing.T, data string, settings object) string {
	return start(t, "prometheus", "/-/ready", listen, "--storage.tsdb.path="+data, "--config.file="+save(t.TempDir(), "config.yaml", settings))
}

// Each returns what a running emitter exposes.
var scrapers = map[string]func(t *testing.T) string{
	"prometheus": func(t *testing.T) string {
		settings := object{"rule_files": []string{ruleFile(t.TempDir(), clusters()[active].rules())}}
		return must(get(startPrometheus(t, t.TempDir(), settings) + "/metrics"))
	},
	"alertmanager": func(t *testing.T) string {
		registry, file := prometheus.NewRegistry(), filepath.Join(t.TempDir(), "metrics")
		startAlertmanager(t, alertmanagerConfig(t.TempDir(), active, "http://127.0.0.1"), registry)
		check(prometheus.WriteToTextfile(file, registry))
		return read(file)
	},
	"etcd": func(t *testing.T) string {
		return must(get(start(t, "etcd", "/health", "--listen-metrics-urls=http://ADDRESS", "--listen-peer-urls=unix://peer:0",
			"--listen-client-urls=unix://client:0", "--advertise-client-urls=unix://client:0") + "/metrics"))
	},
	"node-exporter": func(t *testing.T) string {
		// This machine may not have a mount at /var.
		arguments := strings.Join(field[[]string](clusters()[active]["HelmRelease node-exporter/node-exporter"], "spec", "values", "extraArgs"), " ")
		arguments = strings.Replace(arguments, "^/var$", "^/$ --collector.filesystem.fs-types-exclude=^$", 1)
		return must(get(start(t, "node_exporter", "/", append(strings.Fields(arguments), listen)...) + "/metrics"))
	},
	"pushgateway": func(t *testing.T) string {
		server := start(t, "pushgateway", "/-/ready", listen)
		check(must(http.Post(server+"/metrics/job/test", "text/plain", strings.NewReader("passed 1\n"))).Body.Close())
		return must(get(server + "/metrics"))
	},
	"blackbox-exporter": func(t *testing.T) string {
		gateway := httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
			if request.URL.Path == "/healthz" {
				response.Header().Set("inferadb-region", "nyc1")
			}
		}))
		defer gateway.Close()
		c := clusters()[active]
		server := start(t, "blackbox_exporter", "/-/healthy", listen, "--config.file="+save(t.TempDir(), "config.yaml", c.values("blackbox-exporter")["config"]))
		probe := server + "/probe?module=" + field[string](c["Probe monitoring/public-endpoint"], "spec", "module") + "&target=" + gateway.URL
		assert.Contains(t, must(get(probe+"/another-server")), "probe_success 0")
		metrics := must(get(probe + "/healthz"))
		assert.Contains(t, metrics, "probe_success 1")
		return metrics
	},
	"fdb-status": func(t *testing.T) string {
		metrics := agentPage("status__fdb-status")
		assert.Contains(t, metrics, "fdb_read_probe_success 1")
		assert.Contains(t, metrics, "fdb_commit_probe_success 1")
		return metrics
	},
	"probe": func(t *testing.T) string {
		directory := t.TempDir()
		must(run("env", "-C", directory, "GATEWAY=127.0.0.1:1", "PUBLIC_NAME=localhost", "bash", repository+"/flux/common/probe/check.sh"))
		return read(directory, "metrics")
	},
	"region-gate": func(t *testing.T) string {
		return agentPage("fencing__region-gate")
	},
}

// agentPage returns a page of the database's agent, from the snapshot that its own tests compare.
func agentPage(name string) string {
	snapshot := read(repository, "flux/plugins/agent/src/tests/snapshots/inferadb_agent__tests__"+name+".snap")
	return strings.SplitN(snapshot, "---\n", 3)[2]
}

func TestEmittersHaveTheMetricsOfTheCatalog(t *testing.T) {
	for name, e := range catalog {
		require.NotEmpty(t, e.Version, name)
		require.Equal(t, e.Source == "", scrapers[name] != nil, "%s needs either a source or a scraper", name)
		if e.Source != "" {
			continue
		}
		t.Run(name, func(t *testing.T) {
			exposed := scrapers[name](t)
			for metric, own := range e.metrics() {
				lines := captures(`(?m)^(`+metric+`[{ ].*)`, exposed)
				require.NotEmpty(t, lines, metric)
				assert.Subset(t, captures(`(\w+)="`, lines[0]), own, metric)
				_, isGauge := e.Gauges[metric]
				assert.Equal(t, isGauge, strings.Contains(exposed, "# TYPE "+metric+" gauge"), metric)
			}
		})
	}
}
