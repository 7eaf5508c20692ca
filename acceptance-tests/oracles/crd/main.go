// Command crd-oracle validates custom resources with the code of an API server, as when they are created: it removes nulls that
// are not allowed, applies defaults, and then checks the structural schema, list types and CEL rules.
//
// It reads one JSON request per line from standard input and writes one JSON response per line to standard output:
//
//	{"crd": {a CustomResourceDefinition}, "objects": [{an object of its kind}, …]}
//
// Without `crd`, a request uses the definition of the previous one. A response is
// {"objects": [{"rules": […], "schema": […], "unknown": […], "defaulted": {…}}, …]}, or {"error": "…"} if the definition is
// invalid. `rules` are the violations of x-kubernetes-validations, and `schema` those of the rest of the schema, both in the form
// {"path": "spec.x[0]", "message": "…"}. `unknown` are fields that the schema does not contain.
package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	structuralschema "k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/defaulting"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/listtype"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/pruning"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/validation"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/validation/field"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
)

type request struct {
	CRD     *apiextensionsv1.CustomResourceDefinition `json:"crd"`
	Objects []json.RawMessage                         `json:"objects"`
}

type violation struct {
	Path    string `json:"path"`
	Message string `json:"message"`
}

type result struct {
	Rules     []violation    `json:"rules"`
	Schema    []violation    `json:"schema"`
	Unknown   []string       `json:"unknown"`
	Defaulted map[string]any `json:"defaulted"`
}

type response struct {
	Objects []result `json:"objects"`
	Error   string   `json:"error,omitempty"`
}

func main() {
	if err := serve(os.Stdin, os.Stdout); err != nil {
		fmt.Fprintf(os.Stderr, "crd-oracle: %v\n", err)
		os.Exit(1)
	}
}

func serve(in io.Reader, out io.Writer) error {
	lines := bufio.NewReader(in)
	responses := json.NewEncoder(out)
	responses.SetEscapeHTML(false)
	var versions map[string]*version
	for {
		line, err := lines.ReadBytes('\n')
		if len(bytes.TrimSpace(line)) > 0 {
			validated, compiled := handle(line, versions)
			versions = compiled
			if err := responses.Encode(validated); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// handle returns the response to a request, and the versions of its definition for the next request.
func handle(line []byte, versions map[string]*version) (response, map[string]*version) {
	var request request
	if err := json.Unmarshal(line, &request); err != nil {
		return response{Error: fmt.Sprintf("invalid request: %v", err)}, nil
	}
	if request.CRD != nil {
		compiled, err := compile(request.CRD)
		if err != nil {
			return response{Error: err.Error()}, nil
		}
		versions = compiled
	}
	results := make([]result, 0, len(request.Objects))
	for i, raw := range request.Objects {
		var object map[string]any
		// Like an API server, this decodes numbers without a fraction as integers.
		if err := utiljson.Unmarshal(raw, &object); err != nil {
			return response{Error: fmt.Sprintf("object %d: %v", i, err)}, versions
		}
		apiVersion, _ := object["apiVersion"].(string)
		version := versions[apiVersion[strings.LastIndex(apiVersion, "/")+1:]]
		if version == nil {
			return response{Error: fmt.Sprintf("object %d: the CRD has no version of %q", i, apiVersion)}, versions
		}
		results = append(results, version.validate(object))
	}
	return response{Objects: results}, versions
}

// A version contains the validators for one version of a definition.
type version struct {
	structural *structuralschema.Structural
	schema     validation.SchemaValidator
	rules      *cel.Validator
}

func compile(crd *apiextensionsv1.CustomResourceDefinition) (map[string]*version, error) {
	var whole apiextensions.CustomResourceDefinition
	if err := apiextensionsv1.Convert_v1_CustomResourceDefinition_To_apiextensions_CustomResourceDefinition(crd, &whole, nil); err != nil {
		return nil, err
	}
	versions := map[string]*version{}
	for i, one := range whole.Spec.Versions {
		given := one.Schema
		if given == nil {
			given = whole.Spec.Validation
		}
		if given == nil || given.OpenAPIV3Schema == nil {
			return nil, fmt.Errorf("version %d has no schema", i)
		}
		structural, err := structuralschema.NewStructural(given.OpenAPIV3Schema)
		if err != nil {
			return nil, fmt.Errorf("version %s: %w", one.Name, err)
		}
		if err := defaulting.PruneDefaults(structural); err != nil {
			return nil, fmt.Errorf("version %s: %w", one.Name, err)
		}
		schema, _, err := validation.NewSchemaValidator(given.OpenAPIV3Schema)
		if err != nil {
			return nil, fmt.Errorf("version %s: %w", one.Name, err)
		}
		rules := cel.NewValidator(structural, true, celconfig.PerCallLimit)
		versions[one.Name] = &version{structural: structural, schema: schema, rules: rules}
	}
	return versions, nil
}

func (v *version) validate(object map[string]any) result {
	defaulting.PruneNonNullableNullsWithoutDefaults(object, v.structural)
	unknown := pruning.PruneWithOptions(object, v.structural, true, structuralschema.UnknownFieldPathOptions{TrackUnknownFieldPaths: true})
	defaulting.Default(object, v.structural)
	validated := result{Unknown: unknown, Defaulted: object}
	schemaErrors := validation.ValidateCustomResource(nil, object, v.schema)
	schemaErrors = append(schemaErrors, listtype.ValidateListSetsAndMaps(nil, v.structural, object)...)
	validated.Schema = violations(schemaErrors)
	if v.rules != nil {
		// An API server skips the rules if the schema does not match, and has a lower cost limit.
		ruleErrors, _ := v.rules.Validate(context.Background(), nil, v.structural, object, nil, 1<<62)
		validated.Rules = violations(ruleErrors)
	}
	return validated
}

func violations(errs field.ErrorList) []violation {
	all := make([]violation, len(errs))
	for i, err := range errs {
		all[i] = violation{Path: err.Field, Message: err.Detail}
	}
	return all
}
