package observability

import (
	"log/slog"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/alertmanager/config"
	"github.com/prometheus/alertmanager/config/receiver"
	"github.com/prometheus/alertmanager/dispatch"
	"github.com/prometheus/alertmanager/eventrecorder"
	"github.com/prometheus/alertmanager/featurecontrol"
	"github.com/prometheus/alertmanager/inhibit"
	"github.com/prometheus/alertmanager/marker"
	"github.com/prometheus/alertmanager/nflog"
	"github.com/prometheus/alertmanager/notify"
	"github.com/prometheus/alertmanager/provider/mem"
	"github.com/prometheus/alertmanager/silence"
	"github.com/prometheus/alertmanager/template"
	"github.com/prometheus/alertmanager/timeinterval"
	"github.com/prometheus/client_golang/prometheus"
	commonconfig "github.com/prometheus/common/config"
	"github.com/prometheus/common/model"
	"github.com/stretchr/testify/assert"
	"sigs.k8s.io/yaml"
)

// alertmanagerConfig writes a cluster's configuration and secrets, with receivers at another address.
func alertmanagerConfig(directory, name, receivers string) string {
	settings := field[object](clusters()[name].values("kube-prometheus-stack"), "alertmanager", "config")
	settings["global"] = object{"pagerduty_url": receivers + "/pagerduty"}
	save(directory, "slack/token", "token")
	save(directory, "pagerduty/routing_key", "key")
	save(directory, "heartbeat/url", receivers+"/heartbeat/"+name)
	addresses := strings.NewReplacer("/etc/receivers", directory, "https://slack.com", receivers+"/slack")
	return save(directory, "alertmanager.yaml", addresses.Replace(string(must(yaml.Marshal(settings)))))
}

// startAlertmanager connects Alertmanager's packages as its app/reloader.go does. Its program cannot be built from the Go module,
// which lacks the web interface, and could not run on a simulated clock.
func startAlertmanager(t *testing.T, file string, registry *prometheus.Registry) *mem.Alerts {
	logger, events, flags := slog.New(slog.DiscardHandler), eventrecorder.NopRecorder(), featurecontrol.NoopFlags{}
	check(config.NewCoordinator(file, registry, logger).Reload())
	settings, templates := must(config.LoadFile(file)), must(template.FromGlobs(nil))
	templates.ExternalURL = &url.URL{}
	receivers := map[string][]notify.Integration{}
	for _, r := range settings.Receivers {
		// An idle connection would stop the simulated clock.
		receivers[r.Name] = must(receiver.BuildReceiverIntegrations(r, templates, logger, commonconfig.WithKeepAlivesDisabled()))
	}
	silencer := silence.NewSilencer(must(silence.New(silence.Options{Metrics: registry})), logger, events)
	alerts := must(mem.NewAlerts(t.Context(), 30*time.Minute, 0, silencer, logger, events, registry, flags))
	inhibitor, groups := inhibit.NewInhibitor(alerts, settings.InhibitRules, logger, events), marker.NewGroupMarker()
	sent := must(nflog.New(nflog.Options{Retention: 120 * time.Hour, Metrics: registry}))
	pipeline := notify.NewPipelineBuilder(registry, flags, events).New(
		receivers, func() time.Duration { return 0 }, inhibitor, silencer, timeinterval.NewIntervener(nil), groups, sent, nil)
	timeout := func(d time.Duration) time.Duration { return max(d, notify.MinTimeout) }
	dispatcher := dispatch.NewDispatcher(alerts, dispatch.NewRoute(settings.Route, nil), pipeline, groups, timeout, 30*time.Second,
		nil, logger, events, dispatch.NewDispatcherMetrics(false, registry, flags), templates)
	go inhibitor.Run()
	inhibitor.WaitForLoading()
	go dispatcher.Run(time.Now())
	dispatcher.WaitForLoading()
	t.Cleanup(func() {
		dispatcher.Stop()
		inhibitor.Stop()
		alerts.Close()
	})
	return alerts
}

func TestRoutes(t *testing.T) {
	file := alertmanagerConfig(t.TempDir(), active, "http://127.0.0.1")
	must(run(program("amtool"), "check-config", file))
	for alert, expected := range map[string]string{
		"alertname=Watchdog severity=none":                                             "heartbeat",
		"alertname=NodeNotReady severity=warning":                                      "notify",
		"alertname=GatewayDown severity=critical incident=serving role=active":         "page",
		"alertname=GatewayDown severity=critical incident=serving role=standby":        "notify",
		"alertname=PublicEndpointDown severity=critical incident=serving role=standby": "page",
		"alertname=AppDown severity=critical incident=app-shop role=standby":           "page",
		"severity=critical incident=disk role=standby":                                 "page",
	} {
		arguments := append([]string{"config", "routes", "test", "--config.file", file}, strings.Fields(alert)...)
		assert.Equal(t, expected+"\n", must(run(program("amtool"), arguments...)), alert)
	}
}

// PagerDuty's key is that of the group. A region that recovers resolves it.
func TestNoTwoClustersShareAnIncident(t *testing.T) {
	settings := must(config.LoadFile(alertmanagerConfig(t.TempDir(), active, "http://127.0.0.1")))
	dispatch.NewRoute(settings.Route, nil).Walk(func(route *dispatch.Route) {
		assert.Contains(t, route.RouteOpts.GroupBy, model.LabelName("cluster"), route.Key())
	})
}
