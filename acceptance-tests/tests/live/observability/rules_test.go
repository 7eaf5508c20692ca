package observability

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// withInputs returns the recording rules that a query needs, in the order of evaluation, and adds all its metrics to `names`.
func withInputs(query string, all []rule, names map[string]bool) (needed []rule) {
	parser.Inspect(must(promQL.ParseExpr(query)), func(node parser.Node, _ []parser.Node) error {
		selector, isSelector := node.(*parser.VectorSelector)
		if !isSelector || names[selector.Name] {
			return nil
		}
		names[selector.Name] = true
		for _, r := range all {
			if r.Record == selector.Name {
				needed = append(append(needed, withInputs(r.Expr, all, names)...), r)
			}
		}
		return nil
	})
	return needed
}

// promtool asserts with `promtool test rules` that a query has one value, without labels, at the end.
func promtool(t *testing.T, name string, alerts []rule, input []*series, end time.Duration, query string, expected float64) {
	all, names := clusters()[name].rules(), map[string]bool{}
	needed := withInputs(query, all, names)
	for _, alert := range alerts {
		needed = append(append(needed, withInputs(alert.Expr, all, names)...), alert)
	}
	var inputs []object
	for _, s := range input {
		var samples []string
		for offset := time.Duration(0); offset <= end && names[s.labels.Get("__name__")]; offset += scrapeInterval {
			samples = append(samples, strconv.FormatFloat(s.scrape(time.Unix(0, 0).Add(offset)), 'f', -1, 64))
		}
		if samples != nil {
			inputs = append(inputs, object{"series": s.labels.String(), "values": strings.ReplaceAll(strings.Join(samples, " "), "NaN", "stale")})
		}
	}
	directory := t.TempDir()
	_, err := run(program("promtool"), "test", "rules", save(directory, "test.yaml", object{
		"rule_files": []string{ruleFile(directory, needed)},
		"tests": []object{{"interval": "30s", "input_series": inputs, "promql_expr_test": []object{{
			"expr": query, "eval_time": model.Duration(end), "exp_samples": []object{{"labels": "{}", "value": expected}},
		}}}},
	}))
	assert.NoError(t, err)
}

func TestEveryAlertFiresAndStaysSilent(t *testing.T) {
	const warmUp = 150 * time.Minute
	cases := load[map[string]struct{ Fires, Silent string }]("testdata/alerts.yaml")
	byCluster := map[string]map[string][]rule{}
	for name, c := range clusters() {
		byCluster[name] = map[string][]rule{}
		for _, r := range slices.DeleteFunc(c.rules(), func(r rule) bool { return r.Alert == "" }) {
			assert.True(t, cases[r.Alert].Fires != "", "add %s to testdata/alerts.yaml", r.Alert)
			byCluster[name][r.Alert] = append(byCluster[name][r.Alert], r)
		}
	}
	for alert, c := range cases {
		t.Run(alert, func(t *testing.T) {
			t.Parallel()
			name := active
			if byCluster[name][alert] == nil {
				name = standby
			}
			// An SLO has a rule for a fast burn and one for a slow burn. Each component has its own CollectorMissing.
			variants := byCluster[name][alert]
			require.NotEmpty(t, variants)
			start, length := time.Unix(0, 0).Add(warmUp), time.Duration(variants[0].For)+20*time.Minute
			firing := fmt.Sprintf(`alertname=%q, alertstate="firing"`, alert)
			silent := fmt.Sprintf(`count(count_over_time(ALERTS{%s}[%s])) or vector(0)`, firing, model.Duration(length))
			promtool(t, name, variants, apply(healthy(name), start, strings.Split(c.Silent, "; ")...), warmUp+length, silent, 0)
			for _, label := range captures(`\$labels\.(\w+)`, variants[0].Annotations["summary"]) {
				firing += fmt.Sprintf(`, %s!=""`, label)
			}
			variant := "sloth_severity"
			if alert == "CollectorMissing" {
				variant = "job"
			}
			fires := fmt.Sprintf(`count(count by (%s) (ALERTS{%s}))`, variant, firing)
			promtool(t, name, variants, apply(healthy(name), start, strings.Split(c.Fires, "; ")...), warmUp+length, fires, float64(len(variants)))
		})
	}
}

func TestErrorRatiosAreZeroAndOne(t *testing.T) {
	failing := []string{`{envoy_response_code="200"} = 0`, `{envoy_response_code="500"} = 10`}
	allBad := map[string][]string{
		"engine-availability":  failing,
		"control-availability": failing,
		"engine-latency":       {`{le=~"100.0|200.0"} = 0`},
		"foundationdb-read":    {`fdb_read_probe_success = 0`},
		"foundationdb-write":   {`fdb_commit_probe_success = 0`},
	}
	var tested []string
	for _, r := range clusters()[active].rules() {
		if id := r.Labels["sloth_id"]; strings.HasPrefix(r.Record, "slo:sli_error:") {
			query := fmt.Sprintf(`sum(%s{sloth_id=%q})`, r.Record, id)
			promtool(t, active, nil, healthy(active), 10*time.Minute, query, 0)
			promtool(t, active, nil, apply(healthy(active), time.Unix(0, 0), allBad[id]...), 10*time.Minute, query, 1)
			tested = append(tested, id)
		}
	}
	assert.Len(t, slices.Compact(tested), len(allBad))
}

func TestTimeWithoutRequestsKeepsTheBudget(t *testing.T) {
	idle := apply(healthy(active), time.Unix(0, 0), `{envoy_cluster_name=~".+"} = 0 at 5m for 15m`)
	promtool(t, active, nil, idle, 30*time.Minute, `count(slo:period_error_budget_remaining:ratio == 1)`, 5)
}

func TestAutoscalerGetsTheRequestsOfEachPod(t *testing.T) {
	query := clusters()[active].autoscalerQueries()["inferadb_requests_per_second"]
	promtool(t, active, nil, healthy(active), 5*time.Minute, "count(round("+query+") == 50)", 2)
}

// Sloth's alerts outlast a repair by their short window, of up to six hours. Ours also need errors in the last five minutes.
var longWindow = regexp.MustCompile(`( +)max\(slo:sli_error:ratio_rate(?:30m|2h|6h)(\{.+\}) > \([0-9.]+ \* ([^)]+)\)\) without \(sloth_window\)\n +and\n`)

const stillBurning = "${0}${1}max(slo:sli_error:ratio_rate5m${2} > ${3}) without (sloth_window)\n${1}and\n"

func TestRulesOfSLOsAreUpToDate(t *testing.T) {
	files := must(filepath.Glob(filepath.Join(repository, "observability/slos/*.yaml")))
	for _, file := range files {
		output := must(run(program("sloth"), "generate", "--no-log", "--input", file))
		output = "# Sloth generates this from observability/slos/. Do not edit: run `cargo xtask generate Sloth`.\n" + output[strings.Index(output, "apiVersion:"):]
		output = longWindow.ReplaceAllString(output, stillBurning)
		// An app could record a second budget, and the division would fail.
		output = strings.ReplaceAll(output, "slo:error_budget:ratio{", `slo:error_budget:ratio{namespace="", `)
		component := "inferadb"
		if filepath.Base(file) == "foundationdb.yaml" {
			component = "foundationdb"
		}
		path := filepath.Join("flux/optional", component, "operations/slos", filepath.Base(file))
		if folder := os.Getenv("INFERADB_GENERATED"); folder != "" {
			save(folder, path, output)
		} else {
			assert.Equal(t, output, read(repository, path))
		}
	}
	assert.Len(t, must(filepath.Glob(filepath.Join(repository, "flux/optional/*/operations/slos/*"))), len(files))
}
