package observability

import (
	"slices"
	"testing"
	"time"
)

// timeline is an hour of changes, and whether an alert fires at its end.
type timeline struct {
	fires   float64
	changes []string
}

func replay(t *testing.T, alert string, histories map[string]timeline) {
	rules := slices.DeleteFunc(clusters()[active].rules(), func(r rule) bool { return r.Alert != alert })
	for name, h := range histories {
		t.Run(name, func(t *testing.T) {
			input := apply(healthy(active), time.Unix(0, 0), h.changes...)
			promtool(t, active, rules, input, time.Hour, `count(ALERTS) or vector(0)`, h.fires)
		})
	}
}

// Each timeline ends with the promoted template.
func TestARefusedSecretIsNotARevertedRelease(t *testing.T) {
	const (
		secret = `kube_canary_applied_info{phase="Progressing", spec="old"} = 1`
		image  = `kube_canary_applied_info{phase="Progressing", spec="newer"} = 1`
		first  = ` at 5m for 5m`
		second = ` at 20m for 5m`
		fails  = `flagger_canary_status = 2 at 25m`
	)
	replay(t, "CanaryFailed", map[string]timeline{
		"refused secret":   {1, []string{image + first, secret + second, fails}},
		"reverted image":   {0, []string{secret + first, image + second, fails}},
		"corrected secret": {0, []string{secret + second, fails + ` for 10m`}},
	})
}

func TestOnlyNewRefusalsPage(t *testing.T) {
	const (
		refusals  = `envoy_http_downstream_rq_xx{envoy_response_code_class="4"}`
		successes = `envoy_cluster_upstream_rq{` + engineRoute + `, envoy_response_code="200"}`
	)
	replay(t, "RequestsRefused", map[string]timeline{
		"night falls":   {0, []string{refusals + ` = 30`, successes + ` = 100..1 for 61m`}},
		"clients leave": {0, []string{refusals + ` = 30`, successes + ` = 1 at 30m`}},
		"outage":        {1, []string{refusals + ` = 30`, refusals + ` = 130 at 30m`, successes + ` = 0 at 30m`}},
		"second outage": {1, []string{
			refusals + ` = 100 at 15m`, successes + ` = 0 at 15m`,
			refusals + ` = 0 at 40m for 5m`, successes + ` = 100 at 40m for 5m`,
		}},
	})
}

func TestEachKindOfFluxOperatorAlerts(t *testing.T) {
	replay(t, "FluxResourceNotReady", map[string]timeline{
		"instance":       {1, []string{`flux_instance_info = 1`}},
		"set":            {1, []string{`flux_resourceset_info = 1`}},
		"input provider": {1, []string{`flux_resourcesetinputprovider_info = 1`}},
	})
}

func TestEachWriteOfLokiAlerts(t *testing.T) {
	replay(t, "LogsNotStored", map[string]timeline{
		"index":  {1, []string{`loki_tsdb_shipper_tables_upload_operation_total{status="failure"} = 0.02`}},
		"volume": {1, []string{`loki_ingester_wal_disk_full_failures_total = 1`}},
	})
}
