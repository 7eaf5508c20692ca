package live

import (
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

var recordings = flag.String("record", "", "directory for the series that Prometheus has during each outage")

const (
	rateWindow = 2 * time.Minute / speed
	// Rates show nothing of the previous state after this time.
	settlingTime = rateWindow + time.Minute/speed
)

// record saves the series of the gateway, the probe and Flagger for ../observability/testdata/recorded.
func (s scenario) record(name string) {
	if *recordings == "" {
		return
	}
	catalog := parse(read(*repository, "observability/metrics.yaml"))[0]
	// One time for all, because rules subtract the series from each other.
	at := time.Now().Add(-time.Second).Unix()
	var lines []string
	add := func(metrics object, format string) {
		for metric := range metrics {
			series := metric + `{envoy_cluster_name=~"|.+route/inferadb/.+", envoy_http_conn_manager_prefix=~"|https.*", le=~"|200.0|.Inf"}`
			sum := fmt.Sprintf("round(sum by (%s) (%s), 0.01)", strings.Join(metrics.texts(metric), ","), fmt.Sprintf(format, series, at))
			for _, sample := range must(s.query(sum)) {
				route, value := sample.text("metric", "envoy_cluster_name"), sample["value"].([]any)[1]
				if route != "" && value == "0" && !isMainRoute(route) {
					continue
				}
				var labels []string
				for label, text := range sample.at("metric") {
					labels = append(labels, fmt.Sprintf("%s=%q", label, text))
				}
				slices.Sort(labels)
				lines = append(lines, fmt.Sprintf("%s{%s} = %s\n", metric, strings.Join(labels, ", "), value))
			}
		}
	}
	add(catalog.at("envoy", "counters"), "rate(%s["+rateWindow.String()+"] @ %d)")
	canaries := pick(catalog.at("kube-state-metrics", "gauges"), "kube_canary_applied_info", "kube_canary_promoted_info")
	probe := pick(catalog.at("probe", "gauges"), "inferadb_probe_success", "inferadb_probe_failure")
	add(merged(probe, catalog.at("flagger", "gauges"), canaries), "%s @ %d")
	add(merged(object{"kube_pod_info": []string{"namespace", "pod", "pod_ip"}}), `%s @ %d and kube_pod_info{pod=~"inferadb-engine-.+"}`)
	slices.Sort(lines)
	write(filepath.Join(*recordings, strings.ReplaceAll(name, " ", "-")+".txt"), []byte(strings.Join(lines, "")))
}

func isMainRoute(route string) bool {
	return slices.ContainsFunc(services, func(service string) bool { return strings.Contains(route, "/inferadb-"+service+"/") })
}
