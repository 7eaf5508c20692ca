package observability

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// The suite `traffic` records these on real pods: docs/develop/testing.md
var isRecorded = regexp.MustCompile(`^(envoy_|flagger_|kube_canary_|kube_pod_info|inferadb_probe_(success|failure))`)

var replaySyntax = regexp.MustCompile(`^(?:([\d.]+)% )?(\S+)(.*)$`)

// recording returns the value of each series in a file of testdata/recorded.
func recording(name string) map[string]float64 {
	values := map[string]float64{}
	for line := range strings.Lines(read("testdata/recorded", name+".txt")) {
		selector, _, _ := strings.Cut(line, " = ")
		values[selector] = parseChange(strings.TrimSpace(line), onset).at(onset)
		// A busy machine misses the rate limit service's 50 ms for a moment, which a replay would repeat for hours.
		if strings.Contains(selector, "_failure_mode_allowed") && !strings.HasPrefix(name, "rate-limit-service-") {
			values[selector] = 0
		}
	}
	return values
}

// replayed returns the series of the active region, with those of the gateway and Flagger from recordings. A replay is
// `[PERCENTAGE%] RECORDING [at DURATION] [for DURATION]`. With a percentage, the other requests and all gauges stay healthy.
func replayed(replays ...string) []*series {
	usual := recording("healthy")
	bySelector := map[string]*series{}
	for selector, value := range usual {
		bySelector[selector] = parseSeries(fmt.Sprint(selector, " = ", value))[0]
	}
	for _, replay := range replays {
		parts := replaySyntax.FindStringSubmatch(replay)
		percentage, values, period := parts[1], recording(parts[2]), parts[3]
		for selector := range values {
			if bySelector[selector] == nil {
				bySelector[selector] = parseSeries(selector + " = absent")[0]
			}
		}
		for selector, s := range bySelector {
			var result any = "absent"
			if percentage != "" {
				if !s.isCounter {
					continue
				}
				share := must(strconv.ParseFloat(percentage, 64)) / 100
				result = share*values[selector] + (1-share)*usual[selector]
			} else if value, exists := values[selector]; exists {
				result = value
			}
			s.changes = append(s.changes, parseChange(fmt.Sprint(selector, " = ", result, period), onset))
		}
	}
	written := slices.DeleteFunc(healthy(active), func(s *series) bool { return isRecorded.MatchString(s.labels.Get("__name__")) })
	return slices.AppendSeq(written, maps.Values(bySelector))
}
