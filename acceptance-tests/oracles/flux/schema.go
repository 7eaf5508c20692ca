package main

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"k8s.io/kube-openapi/pkg/validation/spec"
	"sigs.k8s.io/kustomize/kyaml/openapi"
)

const definitions = "#/definitions/"

// writeMergedLists writes what strategic merge patches use of kustomize's Kubernetes schema: the lists that are merged instead of
// replaced, and their keys. Each definition has its own line.
func writeMergedLists(out io.Writer) error {
	reducer := reducer{full: openapi.Schema().Definitions, reduced: map[string]map[string]any{}}
	for name, definition := range reducer.full {
		// Only objects with metadata can be patched.
		if _, ok := definition.Properties["metadata"]; ok {
			reducer.definition(name)
		}
	}
	separator := "{\"definitions\":{\n"
	for _, name := range slices.Sorted(maps.Keys(reducer.reduced)) {
		if reducer.reduced[name] == nil {
			continue
		}
		definition, err := json.Marshal(reducer.reduced[name])
		if err != nil {
			return err
		}
		if _, err := fmt.Fprintf(out, "%s%q:%s", separator, name, definition); err != nil {
			return err
		}
		separator = ",\n"
	}
	_, err := fmt.Fprint(out, "\n}}\n")
	return err
}

type reducer struct {
	full spec.Definitions
	// nil for definitions without merged lists.
	reduced map[string]map[string]any
}

func (r *reducer) definition(name string) map[string]any {
	if _, ok := r.reduced[name]; !ok {
		// Ends recursion.
		r.reduced[name] = nil
		r.reduced[name] = r.reduce(r.full[name])
	}
	return r.reduced[name]
}

// reduce returns nil for a schema without merged lists.
func (r *reducer) reduce(schema spec.Schema) map[string]any {
	if name, ok := strings.CutPrefix(schema.Ref.String(), definitions); ok {
		if r.definition(name) == nil {
			return nil
		}
		return map[string]any{"$ref": definitions + name}
	}
	reduced := map[string]any{}
	if schema.Type.Contains("array") {
		strategy, _ := schema.Extensions.GetString("x-kubernetes-patch-strategy")
		if !slices.Contains(strings.Split(strategy, ","), "merge") {
			return nil
		}
		reduced["type"] = "array"
		if items := r.reduce(*schema.Items.Schema); items != nil {
			reduced["items"] = items
		}
	} else {
		properties := map[string]any{}
		for name, property := range schema.Properties {
			if property := r.reduce(property); property != nil {
				properties[name] = property
			}
		}
		if len(properties) == 0 {
			return nil
		}
		reduced["properties"] = properties
	}
	for _, key := range []string{"group-version-kind", "list-map-keys", "patch-merge-key", "patch-strategy"} {
		if value, ok := schema.Extensions["x-kubernetes-"+key]; ok {
			reduced["x-kubernetes-"+key] = value
		}
	}
	return reduced
}
