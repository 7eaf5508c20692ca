// Tests of the admission policies, as Flux builds them for each cluster. Run them with `cargo xtask test --suite flux-policies`.
//
// This file builds the clusters and runs Kyverno's CLI. The fixtures are in testdata.
package kyverno

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

const repository = "../../../.."

// tool returns the absolute path of something in .build, and panics if it is missing.
func tool(name, path string) string {
	path = must(filepath.Abs(filepath.Join(repository, ".build", path)))
	if _, err := os.Stat(path); err != nil {
		panic(fmt.Sprintf("%s is missing. Run `cargo xtask tools %s`.", path, name))
	}
	return path
}

func program(name string) string {
	return tool(name, filepath.Join("bin", name))
}

type object = unstructured.Unstructured

type cluster struct {
	Name           string
	Kustomizations []struct {
		Objects  []object
		Releases []release
	}
}

type release struct {
	Namespace, Name, NotRendered string
	Objects                      []object
}

var build = sync.OnceValues(func() ([]cluster, error) {
	plugin := os.Getenv("FLUX_INFERADB_CLI")
	if plugin == "" {
		return nil, fmt.Errorf("FLUX_INFERADB_CLI must be the path of flux-inferadb")
	}
	// Charts that the user has downloaded would change which releases are rendered.
	noSchemas := must(os.MkdirTemp("", "schemas"))
	defer os.Remove(noSchemas)
	command := exec.Command(plugin, "build", "--output", "json",
		"--kustomize", program("kustomize"), "--helm", program("helm"),
		"--chart-location", filepath.Join(tool("charts", "charts"), "{{.Chart}}-{{.Version}}"))
	command.Dir = repository
	command.Env = append(os.Environ(), "INFERADB_SCHEMA_DIR="+noSchemas)
	var messages bytes.Buffer
	command.Stderr = &messages
	output, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("flux inferadb build: %w\n%s", err, &messages)
	}
	var built struct{ Clusters []cluster }
	err = json.Unmarshal(output, &built)
	return built.Clusters, err
})

func clusters(t *testing.T) []cluster {
	all, err := build()
	require.NoError(t, err)
	require.NotEmpty(t, all)
	return all
}

func (c cluster) releases() (all []release) {
	for _, kustomization := range c.Kustomizations {
		all = append(all, kustomization.Releases...)
	}
	return all
}

// objects returns the objects of the given kinds, or of all kinds, including those of rendered charts.
func (c cluster) objects(kinds ...string) (all []object) {
	for _, kustomization := range c.Kustomizations {
		all = append(all, kustomization.Objects...)
	}
	for _, release := range c.releases() {
		all = append(all, release.Objects...)
	}
	return slices.DeleteFunc(all, func(o object) bool { return len(kinds) > 0 && !slices.Contains(kinds, o.GetKind()) })
}

func (c cluster) policies() []object {
	return c.objects("ValidatingPolicy", "ImageValidatingPolicy")
}

func (c cluster) environment(t *testing.T) string {
	return text(named(t, c.objects("ConfigMap"), "cluster-settings").Object, "data", "ENVIRONMENT")
}

// environments returns one cluster of each environment.
func environments(t *testing.T) map[string]cluster {
	all := map[string]cluster{}
	for _, c := range clusters(t) {
		all[c.environment(t)] = c
	}
	return all
}

func named(t *testing.T, objects []object, name string) *object {
	index := slices.IndexFunc(objects, func(o object) bool { return o.GetName() == name })
	require.NotEqual(t, -1, index, "%s does not exist", name)
	return objects[index].DeepCopy()
}

func text(value map[string]any, path ...string) string {
	result, _, _ := unstructured.NestedString(value, path...)
	return result
}

// items returns a list of mappings without copying it.
func items(value map[string]any, path ...string) (all []map[string]any) {
	field, _, _ := unstructured.NestedFieldNoCopy(value, path...)
	list, _ := field.([]any)
	for _, item := range list {
		all = append(all, item.(map[string]any))
	}
	return all
}

func read(t *testing.T, path ...string) string {
	content, err := os.ReadFile(filepath.Join(path...))
	require.NoError(t, err)
	return string(content)
}

func parse(t *testing.T, documents string) (all []object) {
	for document := range strings.SplitSeq(documents, "\n---\n") {
		var o object
		require.NoError(t, yaml.Unmarshal([]byte(document), &o.Object))
		all = append(all, o)
	}
	return all
}

func write(t *testing.T, path string, objects ...object) {
	var documents []string
	for _, o := range objects {
		document, err := yaml.Marshal(o.Object)
		require.NoError(t, err)
		documents = append(documents, string(document))
	}
	require.NoError(t, os.WriteFile(path, []byte(strings.Join(documents, "---\n")), 0o600))
}

// kyverno runs the CLI in a directory, which is also its home, and returns what it printed on both streams.
func kyverno(directory string, variables []string, arguments ...string) (stdout, stderr string, err error) {
	command := exec.Command(program("kyverno"), arguments...)
	command.Dir = directory
	command.Env = append(variables, "HOME="+directory)
	var messages bytes.Buffer
	command.Stderr = &messages
	output, err := command.Output()
	return string(output), messages.String(), err
}

type result struct {
	Policy, Result, Message string
	Resources               []struct{ Namespace, Name string }
}

// apply returns the results of `kyverno apply`: one for each pod and each policy that matches it.
func apply(t *testing.T, policies, pods []object, variables ...string) []result {
	directory := t.TempDir()
	write(t, filepath.Join(directory, "policies.yaml"), policies...)
	write(t, filepath.Join(directory, "pods.yaml"), pods...)
	write(t, filepath.Join(directory, "values.yaml"), namespaceLabels(pods))
	// Violations are in the report, and also change the exit code.
	stdout, stderr, _ := kyverno(directory, variables, "apply", "policies.yaml", "--resource", "pods.yaml", "--values-file", "values.yaml",
		"--continue-on-error=false", "--policy-report", "--output-format", "json")
	var report struct{ Results []result }
	require.NoError(t, json.Unmarshal([]byte(stdout), &report), "%s\n%s", stdout, stderr)
	return report.Results
}

// namespaceLabels gives the CLI the label that the API server adds to each namespace.
func namespaceLabels(pods []object) object {
	var namespaces []any
	for _, pod := range pods {
		name := pod.GetNamespace()
		namespaces = append(namespaces, map[string]any{"name": name, "labels": map[string]any{"kubernetes.io/metadata.name": name}})
	}
	return object{Object: map[string]any{"apiVersion": "cli.kyverno.io/v1alpha1", "kind": "Values", "namespaceSelector": namespaces}}
}
