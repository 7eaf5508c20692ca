package main

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/fluxcd/pkg/apis/meta"
	"github.com/fluxcd/pkg/chartutil"
	"github.com/go-logr/logr"
)

// A release contains the fields of a HelmRelease that define its values.
type release struct {
	Metadata struct {
		Namespace string `json:"namespace"`
	} `json:"metadata"`
	Spec struct {
		Values     map[string]any         `json:"values"`
		ValuesFrom []meta.ValuesReference `json:"valuesFrom"`
	} `json:"spec"`
}

// composeValues returns the values of a HelmRelease as helm-controller v1.6 composes them, and the paths of integers in them.
// Templates print integers and floats differently.
func composeValues(ctx context.Context, request request) (map[string]any, []string, error) {
	object, err := readObject(request.Release)
	if err != nil {
		return nil, nil, fmt.Errorf("`release`: %w", err)
	}
	plain, err := json.Marshal(object.Object)
	if err != nil {
		return nil, nil, err
	}
	var release release
	if err := json.Unmarshal(plain, &release); err != nil {
		return nil, nil, fmt.Errorf("invalid HelmRelease: %w", err)
	}
	if release.Spec.Values == nil {
		release.Spec.Values = map[string]any{}
	}
	objects, err := readObjects(request.Objects)
	if err != nil {
		return nil, nil, fmt.Errorf("`objects`: %w", err)
	}
	cluster, err := newCluster(objects)
	if err != nil {
		return nil, nil, err
	}
	values, err := chartutil.ChartValuesFromReferences(ctx, logr.Discard(), cluster, release.Metadata.Namespace, release.Spec.Values, release.Spec.ValuesFrom...)
	if err != nil {
		return nil, nil, err
	}
	paths := integers(values.AsMap(), "", []string{})
	slices.Sort(paths)
	return values, paths, nil
}

func integers(value any, path string, paths []string) []string {
	switch value := value.(type) {
	case int64:
		return append(paths, path)
	case map[string]any:
		for key, item := range value {
			paths = integers(item, path+"/"+key, paths)
		}
	case []any:
		for position, item := range value {
			paths = integers(item, fmt.Sprintf("%s/%d", path, position), paths)
		}
	}
	return paths
}
