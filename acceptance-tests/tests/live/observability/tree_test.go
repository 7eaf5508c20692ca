// Tests of the rules, routes, dashboards and runbooks, as Flux builds them. Run them with `make flux-observability`.
//
// This file reads the tree. series_test.go describes the input, and incidents_test.go shows the whole path to a page.
package observability

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/prometheus/common/model"
	"sigs.k8s.io/yaml"
)

const (
	active  = "prod-nyc1"
	standby = "prod-sfo1"
	logs    = "flux/optional/logs/operations"
)

var repository = must(filepath.Abs("../../../.."))

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func program(name string) string {
	return filepath.Join(repository, ".build/bin", name)
}

func read(path ...string) string {
	return string(must(os.ReadFile(filepath.Join(path...))))
}

func load[T any](path ...string) (value T) {
	check(yaml.UnmarshalStrict([]byte(read(path...)), &value))
	return value
}

// save writes a text as it is, and anything else as YAML.
func save(directory, name string, value any) string {
	text, isText := value.(string)
	if !isText {
		text = string(must(yaml.Marshal(value)))
	}
	path := filepath.Join(directory, name)
	check(os.MkdirAll(filepath.Dir(path), 0o700))
	check(os.WriteFile(path, []byte(text), 0o644))
	return path
}

func run(name string, arguments ...string) (string, error) {
	command := exec.Command(name, arguments...)
	var messages bytes.Buffer
	command.Dir, command.Stderr = repository, &messages
	command.Env = append(command.Environ(), "GOGC=400") // less CPU time for more memory
	output, err := command.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s%s", filepath.Base(name), err, output, &messages)
	}
	return string(output), err
}

type object = map[string]any

// field converts the value at a path. A missing one is the zero value.
func field[T any](value any, path ...string) (result T) {
	for _, key := range path {
		parent, _ := value.(object)
		value = parent[key]
	}
	check(json.Unmarshal(must(json.Marshal(value)), &result))
	return result
}

// A cluster has its objects by "KIND NAMESPACE/NAME".
type cluster map[string]object

var clusters = sync.OnceValue(func() map[string]cluster {
	var built struct {
		Clusters []struct {
			Name           string
			Kustomizations []struct{ Objects []object }
		}
	}
	output := must(run(os.Getenv("FLUX_INFERADB_CLI"), "build", "--output=json", "--releases=never", "--kustomize", program("kustomize")))
	check(json.Unmarshal([]byte(output), &built))
	all := map[string]cluster{}
	for _, c := range built.Clusters {
		all[c.Name] = cluster{}
		for _, kustomization := range c.Kustomizations {
			for _, o := range kustomization.Objects {
				all[c.Name][fmt.Sprint(o["kind"], " ", field[string](o, "metadata", "namespace"), "/", field[string](o, "metadata", "name"))] = o
			}
		}
	}
	return all
})

func (c cluster) ofKind(kind string) (all []object) {
	for _, id := range slices.Sorted(maps.Keys(c)) {
		if c[id]["kind"] == kind {
			all = append(all, c[id])
		}
	}
	return all
}

func (c cluster) values(release string) object {
	return field[object](c["HelmRelease monitoring/"+release], "spec", "values")
}

func (c cluster) prometheusSpec() object {
	return field[object](c.values("kube-prometheus-stack"), "prometheus", "prometheusSpec")
}

type rule struct {
	Alert       string            `json:"alert,omitempty"`
	Record      string            `json:"record,omitempty"`
	Expr        string            `json:"expr"`
	For         model.Duration    `json:"for,omitempty"`
	Labels      map[string]string `json:"labels,omitempty"`
	Annotations map[string]string `json:"annotations,omitempty"`
}

func (c cluster) rules() (all []rule) {
	for _, o := range c.ofKind("PrometheusRule") {
		for _, group := range field[[]object](o, "spec", "groups") {
			// Strict, so that no field of a rule escapes the tests.
			var rules []rule
			check(yaml.UnmarshalStrict(must(json.Marshal(group["rules"])), &rules))
			all = append(all, rules...)
		}
	}
	return all
}

func ruleFile(directory string, rules []rule) string {
	return save(directory, "rules.yaml", object{"groups": []object{{"name": "all", "rules": rules}}})
}

type target struct{ Expr, LegendFormat string }

// panels returns the queries that Grafana gets, by "DASHBOARD/TITLE".
func (c cluster) panels() map[string]target {
	all := map[string]target{}
	for _, text := range field[map[string]string](c["ConfigMap monitoring/grafana-dashboards"], "data") {
		var dashboard object
		check(json.Unmarshal([]byte(strings.NewReplacer("$cluster", active, "$__rate_interval", "2m").Replace(text)), &dashboard))
		for _, panel := range field[[]object](dashboard, "panels") {
			for _, query := range field[[]target](panel, "targets") {
				all[fmt.Sprint(dashboard["uid"], "/", panel["title"])] = query
			}
		}
	}
	return all
}
