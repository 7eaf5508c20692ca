package live

import (
	"flag"
	"fmt"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

const (
	// speed divides every interval of Prometheus, Alertmanager and the probe, and Flux' retries. The deadlines of requests stay.
	speed = 10
	// Flagger's shortest interval is ten seconds (GetAnalysisInterval).
	canarySpeed = 6
)

func testdata(name string) string {
	return filepath.Join(*repository, "acceptance-tests/tests/live/flux/testdata", name)
}

var (
	prepared = flag.String("prepare", "", "absolute path of a copy of the repository that TestPrepare changes")
	overlays = flag.String("overlays", "production paging", "its overlays, separated by spaces")
)

// TestPrepare writes the tree for a cluster that TestTraffic can use.
func TestPrepare(t *testing.T) {
	if *prepared == "" {
		t.Skip("it needs a copy of the repository")
	}
	prepareTree(*prepared, strings.Fields(*overlays)...)
}

// prepareTree adds overlays of testdata to dev in a copy of the repository, and shortens the intervals.
func prepareTree(root string, overlays ...string) {
	addOverlays(root, "dev", overlays...)
	tree := filepath.Join(root, "flux")
	templates := must(filepath.Glob(filepath.Join(tree, "templates/*.tmpl")))
	for _, path := range append(yamlFiles(tree), templates...) {
		write(path, []byte(shortened(read(path))))
	}
}

// addOverlays adds folders of testdata to the layers of a profile. Each file is for the layer with its name.
func addOverlays(root, profile string, overlays ...string) {
	layers := map[string]string{
		"sources":     "infrastructure/base/sources",
		"controllers": "infrastructure/" + profile + "/controllers",
		"configs":     "infrastructure/" + profile + "/configs",
		"operations":  "infrastructure/" + profile + "/operations",
		"database":    "database/" + profile,
		"apps":        "inferadb/" + profile,
		"host":        "infrastructure/host",
	}
	tree := filepath.Join(root, "flux")
	for _, overlay := range overlays {
		for _, patch := range must(filepath.Glob(testdata(overlay + "/*.yaml"))) {
			layer := strings.TrimSuffix(filepath.Base(patch), ".yaml")
			content := parse(read(patch))[0]
			component := write(filepath.Join(tree, "traffic", overlay+"-"+layer, "kustomization.yaml"),
				encode(merged(object{"resources": []string{}}, pick(content, "apiVersion", "kind", "resources", "components"))))
			extend := func(folder string, change func(kustomization object)) {
				file := filepath.Join(tree, folder, "kustomization.yaml")
				kustomization := parse(strings.Replace(read(file), "../without-canaries", "../base", 1))[0]
				change(kustomization)
				write(file, encode(kustomization))
			}
			host := layers[layer]
			if layer == "controllers" {
				host = "optional/monitoring/with-" + profile + "/controllers" // the layer's own components come before Prometheus
			}
			extend(host, func(kustomization object) {
				path := must(filepath.Rel(filepath.Join(tree, host), filepath.Dir(component)))
				kustomization["components"] = append(kustomization.texts("components"), path)
			})
			// In the component, they would run before the patches of dev, which fail for a deleted object.
			extend(layers[layer], func(kustomization object) {
				kustomization["patches"] = append(kustomization.list("patches"), content.list("patches")...)
			})
		}
	}
}

var (
	isForMonitoring = regexp.MustCompile(`(?m)^kind: (PrometheusRule|PodMonitor)$|group_wait|scrapeInterval`)
	isForFlagger    = regexp.MustCompile(`(?m)^kind: (Canary|MetricTemplate)$`)
	retryInterval   = regexp.MustCompile(`(retryInterval: )(\d+)([sm])\b`)
	interval        = regexp.MustCompile(`(\[|:|offset |for: |[iI]nterval: |group_wait: )(\d+)([smhd])\b`)
	units           = map[string]time.Duration{"s": time.Second, "m": time.Minute, "h": time.Hour, "d": 24 * time.Hour}
)

func shortened(manifest string) string {
	switch {
	case strings.Contains(manifest, "PAUSE_SECONDS"):
		return strings.Replace(manifest, `"15"`, fmt.Sprintf(`"%g"`, 15.0/speed), 1)
	case isForMonitoring.MatchString(manifest):
		return divided(manifest, interval, speed)
	case isForFlagger.MatchString(manifest):
		return divided(manifest, interval, canarySpeed)
	default:
		return divided(manifest, retryInterval, speed)
	}
}

func divided(manifest string, durations *regexp.Regexp, factor time.Duration) string {
	return durations.ReplaceAllStringFunc(manifest, func(text string) string {
		parts := durations.FindStringSubmatch(text)
		length := time.Duration(must(strconv.Atoi(parts[2]))) * units[parts[3]] / factor
		if length%time.Second != 0 {
			return fmt.Sprintf("%s%dms", parts[1], length.Milliseconds())
		}
		return fmt.Sprintf("%s%ds", parts[1], length/time.Second)
	})
}
