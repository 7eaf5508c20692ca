package observability

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/promql/parser"
)

const scrapeInterval = 30 * time.Second

var promQL = parser.NewParser(parser.Options{})

// A change is `SELECTOR = VALUE [at DURATION] [for DURATION]`. VALUE is a number, a ramp `FIRST..LAST`, `absent`, or a time such
// as `now-5m`. The value of a counter is its rate per second. Later changes win.
type change struct {
	selector    labels.Selector
	value       string
	from, until time.Time
}

var changeSyntax = regexp.MustCompile(`^(.+) = (\S+)(?: at (\S+))?(?: for (\S+))?$`)

func duration(text string) time.Duration {
	return time.Duration(must(model.ParseDurationAllowNegative(strings.TrimPrefix(text, "+"))))
}

func parseChange(text string, start time.Time) change {
	parts := changeSyntax.FindStringSubmatch(text)
	if parts == nil {
		panic("not a change: " + text)
	}
	from := start.Add(duration(cmp.Or(parts[3], "0s")))
	return change{must(promQL.ParseMetricSelector(parts[1])), parts[2], from, from.Add(duration(cmp.Or(parts[4], "99y")))}
}

func (c change) at(now time.Time) float64 {
	if offset, isTime := strings.CutPrefix(c.value, "now"); isTime {
		return float64(now.Add(duration(offset)).Unix())
	}
	first, last, _ := strings.Cut(c.value, "..")
	a, b := must(strconv.ParseFloat(first, 64)), must(strconv.ParseFloat(cmp.Or(last, first), 64))
	return a + (b-a)*now.Sub(c.from).Seconds()/c.until.Sub(c.from).Seconds()
}

type series struct {
	labels    labels.Labels
	changes   []change
	isCounter bool
	total     float64
}

// scrape returns the next sample, or Prometheus' marker for a series that is gone.
func (s *series) scrape(now time.Time) float64 {
	var current change
	for _, c := range s.changes {
		if !now.Before(c.from) && now.Before(c.until) {
			current = c
		}
	}
	switch {
	case current.value == "absent":
		return math.Float64frombits(value.StaleNaN)
	case s.isCounter:
		s.total += current.at(now) * scrapeInterval.Seconds()
		return s.total
	default:
		return current.at(now)
	}
}

// healthy returns the series of a cluster of production.
func healthy(name string) (all []*series) {
	lines := strings.Split(read("testdata/healthy.txt"), "\n")
	for _, e := range catalog {
		lines = append(lines, fmt.Sprintf(`up{job=%q, instance="a|b|c"} = 1`, e.job()))
	}
	for _, line := range lines {
		if line != "" && line[0] != '#' {
			all = append(all, parseSeries(line)...)
		}
	}
	if name == standby {
		apply(all, time.Unix(0, 0), `{envoy_cluster_name=~".+"} = absent`, `{deployment=~"inferadb-(engine|control).*"} = absent`,
			`{__name__=~"fdb_(dr|backup)_lag_seconds"} = absent`, `fdb_backup_running = 0`, `{__name__=~"inferadb_probe_.+"} = absent`,
			`fdb_dr_complete_copy = 1`, `region_gate_open = 0`, `{envoy_response_code_class="5"} = 1`)
	}
	return all
}

// parseSeries panics on a name or label that the catalog lacks.
func parseSeries(line string) (all []*series) {
	base := parseChange(line, time.Unix(0, 0))
	for _, set := range expand(base.selector) {
		s := &series{labels: set, changes: []change{base}}
		if metric := set.Get("__name__"); metric != "up" {
			e, known := emitterOf(metric)
			if known == nil || !set.MatchLabels(false, known...).IsEmpty() {
				panic("not in the catalog: " + line)
			}
			_, s.isCounter = e.Counters[metric]
			s.labels = labels.NewBuilder(set).Set("job", e.job()).Labels()
		}
		all = append(all, s)
	}
	return all
}

func expand(selector labels.Selector) (sets []labels.Labels) {
	if len(selector) == 0 {
		return []labels.Labels{labels.EmptyLabels()}
	}
	for _, rest := range expand(selector[1:]) {
		for text := range strings.SplitSeq(selector[0].Value, "|") {
			sets = append(sets, labels.NewBuilder(rest).Set(selector[0].Name, text).Labels())
		}
	}
	return sets
}

func apply(all []*series, start time.Time, changes ...string) []*series {
	for _, text := range changes {
		c, matches := parseChange(text, start), false
		for _, s := range all {
			if c.selector.Matches(s.labels) {
				s.changes, matches = append(s.changes, c), true
			}
		}
		if !matches {
			panic("no series matches " + text)
		}
	}
	return all
}
