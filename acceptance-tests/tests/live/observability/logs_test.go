package observability

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"text/template"
	"time"

	"github.com/jmespath/go-jmespath"
	"github.com/stretchr/testify/assert"
)

type entry struct {
	labels  map[string]string
	time    time.Time
	counted string
}

const quoted = "(`[^`]*`|\"[^\"]*\")"

// process is a model of Alloy's loki.process, which is not available as a Go module. It runs the stages of config.alloy with the
// libraries that Alloy uses (grafana/alloy v1.18.1, internal/component/loki/process/stages), and fails on any other stage.
func process(t *testing.T, component, line string, e entry) entry {
	block := captures(`(?s)loki\.process "`+component+`" \{(.*?)\n\}`, read(repository, logs, "alloy/config.alloy"))[0]
	extracted := object{}
	for _, stage := range regexp.MustCompile(`(?s)\n\tstage\.(\w+) \{(.*?)\n\t\}`).FindAllStringSubmatch(block, -1) {
		settings := map[string]string{}
		for _, pair := range regexp.MustCompile(`(\w+) += \[?`+quoted).FindAllStringSubmatch(stage[2], -1) {
			settings[pair[1]] = must(strconv.Unquote(pair[2]))
		}
		source, hasSource := extracted[settings["source"]].(string)
		switch stage[1] {
		case "json":
			for name, expression := range settings {
				if result := must(jmespath.Search(expression, field[any](json.RawMessage(line)))); result != nil {
					extracted[name] = fmt.Sprint(result)
				}
			}
		case "regex":
			pattern := regexp.MustCompile(settings["expression"])
			for index, text := range pattern.FindStringSubmatch(source) {
				extracted[pattern.SubexpNames()[index]] = text
			}
		case "template":
			var text strings.Builder
			extracted["Value"] = source
			check(must(template.New("").Funcs(object{"ToLower": strings.ToLower}).Parse(settings["template"])).Execute(&text, extracted))
			extracted[settings["source"]] = text.String()
		case "timestamp":
			for _, format := range []string{settings["fallback_formats"], settings["format"]} {
				if parsed, err := time.Parse(format, source); err == nil {
					e.time = parsed
				}
			}
		case "labels":
			e.labels = map[string]string{}
			for name, from := range settings {
				e.labels[name], _ = extracted[cmp.Or(from, name)].(string)
			}
		case "drop":
			if limit := settings["older_than"]; (limit != "" && time.Since(e.time) > duration(limit)) || (hasSource && source == settings["value"]) {
				return e
			}
		case "metrics":
			if hasSource {
				e.counted = settings["prefix"] + settings["name"]
			}
		default:
			t.Fatalf("the model has no stage.%s", stage[1])
		}
	}
	return e
}

// The lines were recorded on a real node, two minutes after its boot.
func TestTalosLinesGetTheirNodeLevelAndTime(t *testing.T) {
	var actual []string
	for line := range strings.Lines(read("testdata/talos.jsonl")) {
		e := process(t, "talos", line, entry{})
		actual = append(actual, e.labels["service"]+" "+e.labels["level"]+" "+e.time.Format(time.RFC3339Nano))
	}
	assert.Equal(t, []string{
		"machined info 2026-12-26T14:21:22.473382Z",
		"controller-runtime error 2026-12-26T14:22:09.507Z",
		"kubelet error 2026-12-26T14:22:58.784720182Z",
		"etcd warn 2026-12-26T14:21:50.842785Z",
		"apid info 2026-12-26T14:21:22.463029Z",
	}, actual)
	assert.Equal(t, "info", process(t, "talos", `{"caller":"a","v":0,"talos-level":"info","talos-service":"kubelet"}`, entry{}).labels["level"])

	settings := read(repository, logs, "alloy/config.alloy")
	variable := field[[]object](clusters()[active]["HelmRelease alloy/alloy"], "spec", "values", "alloy", "extraEnv")[0]
	assert.Contains(t, settings, fmt.Sprintf("external_labels = {node = sys.env(%q)}", variable["name"]))
	assert.Equal(t, "spec.nodeName", field[string](variable, "valueFrom", "fieldRef", "fieldPath"))
}

func TestAlloyGetsThePortsAndFilesOfTalos(t *testing.T) {
	settings, values := read(repository, logs, "alloy/config.alloy"), field[object](clusters()[active]["HelmRelease alloy/alloy"], "spec", "values")
	var onNode, inPod []string
	for _, port := range field[[]object](values, "alloy", "extraPorts") {
		onNode, inPod = append(onNode, fmt.Sprint("127.0.0.1:", port["hostPort"])), append(inPod, fmt.Sprint("0.0.0.0:", port["targetPort"]))
	}
	assert.Equal(t, captures(`tcp://(\S+)/`, read(repository, "terraform/talos/patches/common/logs.yaml")), onNode)
	assert.Equal(t, captures(`address += "(.+)"`, settings), inPod)

	// Each folder needs a mount of its own. Talos gives /var/log/audit to root with mode 0700 (volumeconfig/system_volumes.go).
	var mounted []string
	for _, mount := range field[[]object](values, "alloy", "mounts", "extra") {
		for _, volume := range field[[]object](values, "controller", "volumes", "extra") {
			if path := field[string](volume, "hostPath", "path"); volume["name"] == mount["name"] && path == mount["mountPath"] {
				mounted = append(mounted, path)
			}
		}
	}
	assert.Equal(t, captures(`__path__ = "([^*"]+)/`, settings), mounted)
}

func TestOnlyRecentBreakGlassRequestsOfPeopleAreCounted(t *testing.T) {
	counted := func(age time.Duration, fields string) string {
		line := fmt.Sprintf(`{"stageTimestamp":%q,%s}`, time.Now().Add(-age).Format(time.RFC3339Nano), fields)
		return process(t, "break_glass", line, process(t, "audit", line, entry{time: time.Now()})).counted
	}
	member := `"user":{"groups":["system:authenticated","inferadb:break-glass"]}`
	assert.Contains(t, catalog["alloy"].Counters, counted(0, member))
	assert.Empty(t, counted(time.Hour, member))
	master := func(name string) string { return fmt.Sprintf(`"user":{"username":%q,"groups":["system:masters"]}`, name) }
	for _, person := range []string{"ada@example.com", "admin"} { // `talosctl kubeconfig` issues the second
		assert.Contains(t, catalog["alloy"].Counters, counted(0, master(person)))
	}
	provider := captures(`PROVIDER_USER: &str = "(.+)"`, read(repository, "provider/talos/src/credentials/mod.rs"))[0]
	for _, program := range []string{"system:apiserver", "talos:admin", provider} {
		assert.Empty(t, counted(0, master(program)))
	}
	assert.Empty(t, counted(0, `"user":{"username":"ada@example.com","groups":["inferadb:admins"]}`))
	assert.Empty(t, counted(0, `"user":{"groups":["flux"]},"requestObject":{"subjects":[{"name":"inferadb:break-glass"}]}`))
}
