package main

import (
	"fmt"
	"strings"
	"text/template"

	sprig "github.com/go-task/slim-sprig/v3"
	"github.com/gosimple/slug"
	"k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/yaml"
)

// renderTemplate executes a template as Flux Operator executes those of a ResourceSet: with Go's library, the functions of
// slim-sprig, and a few of its own.
func renderTemplate(request request) (rendered string, err error) {
	// Functions of slim-sprig panic if their arguments are wrong.
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("recovered from a panic: %v", reason)
		}
	}()
	var inputs map[string]any
	if len(request.Inputs) > 0 {
		if err := json.Unmarshal(request.Inputs, &inputs); err != nil {
			return "", fmt.Errorf("`inputs`: %w", err)
		}
	}
	slug.MaxLength = 63
	slug.EnableSmartTruncate = true
	toYAML := func(value any) (string, error) {
		encoded, err := yaml.Marshal(value)
		return string(encoded), err
	}
	functions := sprig.HermeticTxtFuncMap()
	functions["inputs"] = func() any { return inputs }
	functions["slugify"] = slug.Make
	functions["toYaml"] = toYAML
	functions["mustToYaml"] = toYAML
	parsed, err := template.New("").Delims("<<", ">>").Funcs(functions).Option("missingkey=error").Parse(*request.Template)
	if err != nil {
		return "", err
	}
	var out strings.Builder
	err = parsed.Execute(&out, nil)
	return out.String(), err
}
