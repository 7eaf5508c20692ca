package observability

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"net/http"
	"net/http/httptest"
	"net/url"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/alertmanager/alert"
	"github.com/prometheus/alertmanager/provider/mem"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/rules"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/tsdb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	// The longest window of a burn rate that pages.
	history = 6 * time.Hour
	// How long the service outside the cluster waits for a heartbeat: docs/operate/observability.md
	gracePeriod = 5 * time.Minute
)

// Every incident starts then. The clock of synctest starts at midnight.
var onset = time.Date(2000, 1, 1, 0, 10, 0, 0, time.UTC)

type incident struct {
	Duration, Within model.Duration
	Recorded         []string
	Active, Standby  []string
	PrometheusStops  bool `json:"prometheus_stops"`
	Page             string
	BothRegionsPage  bool `json:"both_regions_page"`
	Warnings         []string
	Panels           map[string]string
}

// sentAlerts has what a Prometheus sends, by the second.
type sentAlerts map[int64][]*alert.Alert

// evaluate scrapes the series into Prometheus' storage, and runs its rule manager every minute until `end`.
func evaluate(t *testing.T, name string, input []*series, end time.Time) (*tsdb.DB, sentAlerts) {
	options := tsdb.DefaultOptions()
	options.WALSegmentSize, options.BlockReloadInterval = -1, time.Hour
	db := must(tsdb.Open(t.TempDir(), nil, nil, options, nil))
	db.DisableCompactions()
	t.Cleanup(func() { check(db.Close()) })

	spec := clusters()[name].prometheusSpec()
	added := field[model.LabelSet](spec, "externalLabels")
	for _, relabeling := range field[[]map[string]string](spec, "additionalAlertRelabelConfigs") {
		require.Len(t, relabeling, 2, "only constant labels are supported")
		added[model.LabelName(relabeling["target_label"])] = model.LabelValue(relabeling["replacement"])
	}
	now, sent := onset.Add(-history), sentAlerts{}
	manager := rules.NewManager(&rules.ManagerOptions{
		Appendable: db, Queryable: db, Context: t.Context(), Logger: slog.New(slog.DiscardHandler), Parser: promQL,
		ExternalURL: &url.URL{}, ResendDelay: time.Minute, NameValidationScheme: model.UTF8Validation,
		QueryFunc: rules.EngineQueryFunc(promql.NewEngine(promql.EngineOpts{MaxSamples: 1e7, Timeout: time.Hour}), db),
		NotifyFunc: func(_ context.Context, _ string, alerts ...*rules.Alert) {
			for _, a := range alerts {
				sent[now.Unix()] = append(sent[now.Unix()], &alert.Alert{UpdatedAt: now, Alert: model.Alert{
					Labels: added.Merge(field[model.LabelSet](a.Labels)), Annotations: field[model.LabelSet](a.Annotations),
					StartsAt: a.FiredAt, EndsAt: cmp.Or(a.ResolvedAt, a.ValidUntil),
				}})
			}
		},
	})
	group := func(list []rule) *rules.Group {
		groups, errs := manager.LoadGroups(time.Minute, labels.EmptyLabels(), "", nil, false, ruleFile(t.TempDir(), list))
		require.Empty(t, errs)
		return slices.Collect(maps.Values(groups))[0]
	}
	// The history only needs the series that long windows read.
	list := clusters()[name].rules()
	all := group(list)
	for _, r := range all.AlertingRules() {
		r.SetRestored(true) // or it would not write ALERTS
	}
	early := group(slices.DeleteFunc(list, func(r rule) bool { return !strings.HasPrefix(r.Record, "service") }))
	for ; !now.After(end); now = now.Add(scrapeInterval) {
		appender := db.Appender(t.Context())
		for _, s := range input {
			must(appender.Append(0, s.labels, now.UnixMilli(), s.scrape(now)))
		}
		check(appender.Commit())
		if now.Second() != 0 {
			continue
		} else if now.Before(onset.Add(-10 * time.Minute)) {
			early.Eval(t.Context(), now)
			continue
		}
		all.Eval(t.Context(), now)
		for _, r := range all.Rules() {
			require.NoError(t, r.LastError(), r.Name())
		}
	}
	return db, sent
}

type page struct {
	summary string
	after   time.Duration
}

// outside plays PagerDuty, Slack and the service that expects heartbeats.
type outside struct {
	sync.Mutex
	now        time.Time
	pages      []page
	open       map[string]bool
	heartbeats map[string]time.Time
	slack      string
}

func (o *outside) trigger(key, summary string) {
	if !o.open[key] {
		o.open[key], o.pages = true, append(o.pages, page{summary, o.now.Sub(onset)})
	}
}

func (o *outside) ServeHTTP(response http.ResponseWriter, request *http.Request) {
	o.Lock()
	defer o.Unlock()
	var body object
	check(json.NewDecoder(request.Body).Decode(&body))
	switch parts := strings.Split(request.URL.Path, "/"); {
	case parts[1] == "heartbeat":
		o.heartbeats[parts[2]] = o.now
	case parts[1] == "slack":
		o.slack += field[string](field[[]object](body, "attachments")[0], "text")
	case body["event_action"] == "trigger":
		o.trigger(field[string](body, "dedup_key"), field[string](body, "payload", "summary"))
	default:
		delete(o.open, field[string](body, "dedup_key"))
	}
	response.Header().Set("Content-Type", "application/json")
	fmt.Fprint(response, `{"ok":true}`)
}

func (o *outside) advance(now time.Time) {
	o.Lock()
	defer o.Unlock()
	o.now = now
	for name, last := range o.heartbeats {
		if now.Sub(last) > gracePeriod {
			o.trigger(name, "no heartbeat of "+name)
		}
	}
}

// deliver gives each region's alerts to its Alertmanager, on a simulated clock.
func deliver(t *testing.T, regions map[string]sentAlerts, end time.Time) *outside {
	o := &outside{open: map[string]bool{}, heartbeats: map[string]time.Time{}}
	server := httptest.NewServer(o)
	defer server.Close()
	synctest.Test(t, func(t *testing.T) {
		o.advance(time.Now())
		inputs := map[string]*mem.Alerts{}
		for name := range regions {
			inputs[name] = startAlertmanager(t, alertmanagerConfig(t.TempDir(), name, server.URL), prometheus.NewRegistry())
			o.heartbeats[name] = time.Now()
		}
		for time.Now().Before(end) {
			for name, sent := range regions {
				check(inputs[name].Put(t.Context(), sent[time.Now().Unix()]...))
			}
			synctest.Wait()
			o.advance(time.Now().Add(10 * time.Second))
			time.Sleep(10 * time.Second)
			synctest.Wait()
		}
	})
	return o
}

func TestIncidents(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(1000))
	for name, i := range load[map[string]incident]("testdata/incidents.yaml") {
		t.Run(name, func(t *testing.T) {
			end := onset.Add(time.Duration(i.Duration))
			last := end
			if i.PrometheusStops {
				last = onset
			}
			db, fromActive := evaluate(t, active, apply(replayed(i.Recorded...), onset, i.Active...), last)
			regions := map[string]sentAlerts{active: fromActive}
			// The incidents show that a healthy standby is silent. A whole day of it would take minutes.
			if i.Page != "" || i.Standby != nil {
				_, regions[standby] = evaluate(t, standby, apply(healthy(standby), onset, i.Standby...), end)
			}
			o := deliver(t, regions, end)

			others := slices.DeleteFunc(captures(`(?m)^\*(\w+)\*`, o.slack), func(name string) bool { return name == i.Page })
			assert.ElementsMatch(t, i.Warnings, slices.Compact(slices.Sorted(slices.Values(others))))
			assert.NotRegexp(t, `error expanding|no value`, o.slack)
			incidents := 1
			if i.BothRegionsPage {
				incidents = 2
			}
			if i.Page == "" {
				assert.Empty(t, o.pages)
			} else if assert.Len(t, o.pages, incidents) {
				t.Logf("after %s: %s", o.pages[0].after, o.pages[0].summary)
				assert.Contains(t, o.pages[0].summary, i.Page)
				assert.Positive(t, o.pages[0].after)
				assert.LessOrEqual(t, o.pages[0].after, time.Duration(i.Within))
				assert.Len(t, o.open, incidents, "the incident was resolved")
			}
			testPanels(t, db, i, end)
		})
	}
}

// export writes a block whose series have the external labels, as Thanos shows them.
func export(t *testing.T, db *tsdb.DB) string {
	querier := must(db.Querier(math.MinInt64, math.MaxInt64))
	defer querier.Close()
	external := field[map[string]string](clusters()[active].prometheusSpec(), "externalLabels")
	var all []storage.Series
	for set := querier.Select(t.Context(), false, nil, labels.MustNewMatcher(labels.MatchNotEqual, "__name__", "")); set.Next(); {
		names := set.At().Labels().Map()
		maps.Copy(names, external)
		all = append(all, &storage.SeriesEntry{Lset: labels.FromMap(names), SampleIteratorFn: set.At().Iterator})
	}
	directory := t.TempDir()
	must(tsdb.CreateBlock(all, directory, (100 * time.Hour).Milliseconds(), slog.New(slog.DiscardHandler)))
	return directory
}

func testPanels(t *testing.T, db *tsdb.DB, i incident, end time.Time) {
	server := startPrometheus(t, export(t, db), object{})
	hasData := func(query string, at time.Time) bool {
		var answer object
		text := must(get(server + "/api/v1/query?" + url.Values{"query": {query}, "time": {at.Format(time.RFC3339)}}.Encode()))
		check(json.Unmarshal([]byte(text), &answer))
		return len(field[[]any](answer, "data", "result")) > 0 && !strings.Contains(text, `"NaN"`)
	}
	panels, before := clusters()[active].panels(), onset.Add(-time.Minute)
	require.NotEmpty(t, panels)
	for title, panel := range panels {
		// Envoy creates that counter with the first refusal.
		assert.True(t, hasData(panel.Expr, before) || strings.Contains(panel.Expr, "_over_limit"), "%s has no data", title)
	}
	for title, condition := range i.Panels {
		query := "(" + panels[title].Expr + ") " + condition
		assert.Equal(t, []bool{false, true}, []bool{hasData(query, before), hasData(query, end)}, title)
	}
	assert.Equal(t, !i.PrometheusStops, hasData(panels["fleet/Scraped targets"].Expr, end))
}
