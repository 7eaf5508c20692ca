package observability

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

type emitter struct {
	Version, Source, Job string
	ScrapedBy            string   `json:"scraped_by"`
	TargetLabels         []string `json:"target_labels"`
	Counters, Gauges     map[string][]string
}

var (
	catalog = load[map[string]emitter](repository, "observability/metrics.yaml")
	// What the Prometheus operator adds to every target.
	targetLabels = []string{"job", "instance", "namespace", "pod"}
)

func (e emitter) job() string {
	return cmp.Or(e.Job, strings.Fields(e.ScrapedBy)[1])
}

func (e emitter) metrics() map[string][]string {
	all := map[string][]string{}
	maps.Copy(all, e.Counters)
	maps.Copy(all, e.Gauges)
	return all
}

// emitterOf also returns the labels of the metric in Prometheus, or nil if it is unknown.
func emitterOf(metric string) (emitter, []string) {
	for _, e := range catalog {
		if own, exists := e.metrics()[metric]; exists {
			return e, slices.Concat(own, e.TargetLabels, targetLabels)
		}
	}
	return emitter{}, nil
}

func (c cluster) scrapes(e emitter) bool {
	if key, isValue := strings.CutPrefix(e.ScrapedBy, "value "); isValue {
		return field[any](c.values("kube-prometheus-stack"), key, "enabled") != false
	}
	return c[e.ScrapedBy] != nil
}

// A checker follows labels through queries and recording rules.
type checker struct {
	cluster  cluster
	rules    []rule
	external []string // what Thanos adds
	problems []string
}

func (k *checker) need(wanted, available []string, where any) {
	for _, label := range wanted {
		if label != "__name__" && !slices.Contains(available, label) {
			k.problems = append(k.problems, fmt.Sprintf("no label %s in %s", label, where))
		}
	}
}

func (k *checker) query(text string) []string {
	return k.labels(must(promQL.ParseExpr(text)))
}

// labels returns the labels that the result of an expression can have.
func (k *checker) labels(node parser.Node) (result []string) {
	without := func(all, some []string) []string {
		return slices.DeleteFunc(slices.Clone(all), func(label string) bool { return slices.Contains(some, label) })
	}
	switch n := node.(type) {
	case *parser.VectorSelector:
		result = slices.Concat(k.metric(n.Name), k.external)
		for _, matcher := range n.LabelMatchers {
			// These ask for series without the label, and leave out those of apps.
			if (matcher.Type != labels.MatchEqual || matcher.Value != "") && matcher.Value != "("+anApp+")" {
				k.need([]string{matcher.Name}, result, n)
			}
			hasJob := func(e emitter) bool { return matcher.Matches(e.job()) && k.cluster.scrapes(e) }
			if matcher.Name == "job" && !slices.ContainsFunc(slices.Collect(maps.Values(catalog)), hasJob) {
				k.problems = append(k.problems, "not scraped: "+n.String())
			}
		}
		return result
	case *parser.AggregateExpr:
		result = k.labels(n.Expr)
		k.need(n.Grouping, result, n)
		if n.Op == parser.TOPK || n.Op == parser.BOTTOMK {
			return result
		} else if n.Without {
			return without(result, n.Grouping)
		}
		return n.Grouping
	case *parser.BinaryExpr:
		left, right, matching := k.labels(n.LHS), k.labels(n.RHS), n.VectorMatching
		if matching == nil || n.Op == parser.LOR {
			return slices.Concat(left, right)
		}
		if matching.On {
			k.need(matching.MatchingLabels, left, n)
			k.need(matching.MatchingLabels, right, n)
		}
		switch {
		case matching.Card == parser.CardOneToOne && matching.On:
			return matching.MatchingLabels
		case matching.Card == parser.CardOneToOne:
			return without(left, matching.MatchingLabels)
		case matching.Card == parser.CardOneToMany:
			left, right = right, left
		}
		k.need(matching.Include, right, n)
		return slices.Concat(left, matching.Include)
	}
	for _, child := range parser.Children(node) {
		result = append(result, k.labels(child)...)
	}
	if call, isCall := node.(*parser.Call); isCall && call.Func.Name == "label_replace" {
		k.need([]string{call.Args[3].(*parser.StringLiteral).Val}, result, call)
		result = append(result, call.Args[1].(*parser.StringLiteral).Val)
	} else if isCall && call.Func.Name == "histogram_quantile" {
		k.need([]string{"le"}, result, call)
	}
	return result
}

func (k *checker) metric(name string) []string {
	switch name {
	case "up":
		return targetLabels
	case "ALERTS":
		return []string{"alertname", "alertstate", "severity"}
	}
	for _, r := range k.rules {
		if r.Record == name && name != "" {
			return slices.AppendSeq(slices.Clone(k.query(r.Expr)), maps.Keys(r.Labels))
		}
	}
	e, known := emitterOf(name)
	if known == nil {
		k.problems = append(k.problems, "not in observability/metrics.yaml: "+name)
	} else if !k.cluster.scrapes(e) {
		k.problems = append(k.problems, "not scraped: "+name)
	}
	return known
}

func captures(pattern, text string) (all []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		all = append(all, match[1])
	}
	return all
}

// autoscalerQueries returns what prometheus-adapter sends, by the name of the custom metric.
func (c cluster) autoscalerQueries() map[string]string {
	all := map[string]string{}
	for _, r := range field[[]object](c.values("prometheus-adapter"), "rules", "custom") {
		name, _, _ := strings.Cut(field[string](r, "seriesQuery"), "{")
		arguments := strings.NewReplacer("<<.Series>>", name, "<<.GroupBy>>", "pod", "<<.LabelMatchers>>", `namespace="inferadb"`)
		all[field[string](r, "name", "as")] = arguments.Replace(field[string](r, "metricsQuery"))
	}
	return all
}

func TestQueriesReadOnlyWhatTheirClusterScrapes(t *testing.T) {
	require.Contains(t, clusters(), active)
	for name, c := range clusters() {
		k := checker{cluster: c, rules: c.rules()}
		for _, r := range k.rules {
			k.need(captures(`\$labels\.(\w+)`, fmt.Sprint(r.Annotations)), k.query(r.Expr), r.Alert)
		}
		for _, o := range c.ofKind("MetricTemplate") {
			k.query(strings.ReplaceAll(field[string](o, "spec", "query"), "{{ interval }}", "2m"))
		}
		for _, o := range c.ofKind("HorizontalPodAutoscaler") {
			for _, metric := range field[[]object](o, "spec", "metrics") {
				if metric["type"] != "Resource" {
					k.query(cmp.Or(c.autoscalerQueries()[field[string](metric, "pods", "metric", "name")], "unknown_custom_metric"))
				}
			}
		}
		k.external = slices.Collect(maps.Keys(field[object](c.prometheusSpec(), "externalLabels")))
		for title, panel := range c.panels() {
			k.need(captures(`{{(\w+)}}`, panel.LegendFormat), k.query(panel.Expr), title)
		}
		assert.Empty(t, k.problems, name)
	}
}

func TestWrongQueriesAreReported(t *testing.T) {
	for query, problem := range map[string]string{
		`inferadb_engine_requests_total`:           "not in observability/metrics.yaml",
		`envoy_cluster_upstream_rq{status=~"5.."}`: "no label status",
		`sum by (pod) (service:requests:rate2m)`:   "no label pod",
		`node:ready:max and on (node) up`:          "no label node",
		`etcd_server_has_leader`:                   "not scraped",
		`up{job="alloy/alloy"}`:                    "not scraped",
	} {
		k := checker{cluster: clusters()["dev-local"], rules: clusters()["dev-local"].rules()}
		k.query(query)
		assert.Contains(t, fmt.Sprint(k.problems), problem, query)
	}
}

// Without `honorLabels`, Prometheus renames an emitter's own `namespace` to `exported_namespace`.
func TestMonitorsGiveTheLabelsOfTheCatalog(t *testing.T) {
	for name, e := range catalog {
		c := clusters()[active]
		if !c.scrapes(e) {
			c = clusters()[standby]
		}
		require.True(t, c.scrapes(e), name)
		for _, endpoint := range field[[]object](c[e.ScrapedBy], "spec", "podMetricsEndpoints") {
			for metric, own := range e.metrics() {
				collides := slices.ContainsFunc(own, func(label string) bool { return slices.Contains(targetLabels, label) })
				assert.True(t, !collides || endpoint["honorLabels"] == true, metric)
			}
			assert.ElementsMatch(t, e.TargetLabels, captures(`targetLabel:(\w+)`, fmt.Sprint(endpoint["relabelings"])), name)
		}
	}
}
