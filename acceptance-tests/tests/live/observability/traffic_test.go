package observability

import (
	"slices"
	"strings"
	"testing"
	"time"
)

const engineRoute = `envoy_cluster_name=~".+inferadb-engine.+"`

func TestAbandonedRequestsAreErrors(t *testing.T) {
	const aborted = `envoy_cluster_upstream_cx_destroy_local_with_active_rq = 100`
	const query = `round(sum(slo:sli_error:ratio_rate5m{sloth_id="engine-availability"}), 0.01)`
	for _, c := range []struct {
		changes  []string
		expected float64
	}{
		{[]string{`envoy_cluster_upstream_rq{` + engineRoute + `} = 0`, aborted}, 1},
		{[]string{`envoy_cluster_upstream_rq{` + engineRoute + `} = absent`, aborted}, 1},
		{[]string{`envoy_cluster_upstream_rq_cancelled = 100`}, 0.5},
		// They are still open.
		{[]string{`envoy_cluster_upstream_rq_total = 105`}, 0},
		// Clients leave streams that were answered.
		{[]string{aborted}, 0},
		// The gateway answers for the engine.
		{[]string{`{` + engineRoute + `} = 0`, `{envoy_response_code_class="5"} = 100`, `inferadb_probe_success = 0`}, 1},
	} {
		promtool(t, active, nil, apply(healthy(active), time.Unix(0, 0), c.changes...), 10*time.Minute, query, c.expected)
	}
}

func TestARepairEndsTheAlertsOnBudgets(t *testing.T) {
	alerts := slices.DeleteFunc(clusters()[active].rules(), func(r rule) bool { return r.Alert != "EngineAvailabilityBudgetBurn" })
	for end, firing := range map[time.Duration]float64{20 * time.Minute: 2, 28 * time.Minute: 0} {
		outage := apply(healthy(active), time.Unix(0, 0), `{envoy_response_code="500"} = 100 at 10m for 10m`)
		promtool(t, active, alerts, outage, end, `count(ALERTS) or vector(0)`, firing)
	}
}

func TestChecksOfCanaries(t *testing.T) {
	const (
		noResult = -1
		pod      = `{envoy_endpoint_address="10.110.3.5:8080"}`
		release  = `kube_deployment_spec_replicas{deployment="inferadb-engine"} = 1 at 5m`
	)
	variables := strings.NewReplacer("{{ interval }}", "2m", "{{ namespace }}", "inferadb", "{{ target }}", "inferadb-engine")
	for name, c := range map[string]struct {
		template string
		changes  []string
		expected float64
	}{
		"good":             {"success-percentage", []string{pod + ` = 1`}, 100},
		"one sample":       {"success-percentage", []string{pod + ` = 1 at 10m`}, 100},
		"hangs":            {"success-percentage", []string{pod + ` = 1`, `envoy_cluster_endpoint_rq_success` + pod + ` = 0 at 7m`}, 0},
		"no traffic":       {"success-percentage", []string{pod + ` = 0`}, noResult},
		"traffic stops":    {"success-percentage", []string{pod + ` = 1`, pod + ` = 0.1 at 7m`}, noResult},
		"slow":             {"engine-latency", []string{release, pod + ` = 1`, `{le=~"100.0|200.0"} = 0 at 6m`}, 497},
		"fix for slowness": {"engine-latency", []string{release, pod + ` = 1`, `{le=~"100.0|200.0"} = 0`}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			query := variables.Replace(field[string](clusters()[active]["MetricTemplate inferadb/"+c.template], "spec", "query"))
			input := apply(healthy(active), time.Unix(0, 0), c.changes...)
			promtool(t, active, nil, input, 10*time.Minute, "round("+query+") or vector(-1)", c.expected)
		})
	}
}
