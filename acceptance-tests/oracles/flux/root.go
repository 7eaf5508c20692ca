package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	generator "github.com/fluxcd/pkg/kustomize"
	ssautil "github.com/fluxcd/pkg/ssa/utils"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/kustomize/kyaml/filesys"
	"sigs.k8s.io/yaml"
)

// rootKustomization returns the Kustomization that Flux Operator creates for a FluxInstance, including the instance's patches.
func rootKustomization(instance *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	sync, found, err := unstructured.NestedMap(instance.Object, "spec", "sync")
	if err != nil || !found {
		return nil, errors.New("the FluxInstance has no `spec.sync`")
	}
	name, _, _ := unstructured.NestedString(sync, "name")
	if name == "" {
		name = instance.GetNamespace()
	}
	root := map[string]any{
		"apiVersion": "kustomize.toolkit.fluxcd.io/v1",
		"kind":       "Kustomization",
		"metadata":   map[string]any{"name": name, "namespace": instance.GetNamespace()},
		"spec": map[string]any{
			"interval":  "10m0s",
			"path":      sync["path"],
			"prune":     true,
			"sourceRef": map[string]any{"kind": sync["kind"], "name": name},
		},
	}
	patches, _, err := unstructured.NestedSlice(instance.Object, "spec", "kustomize", "patches")
	if err != nil {
		return nil, fmt.Errorf("invalid FluxInstance: %w", err)
	}
	return applyPatches(root, patches)
}

func applyPatches(object map[string]any, patches []any) (*unstructured.Unstructured, error) {
	memory := filesys.MakeFsInMemory()
	for file, content := range map[string]any{
		"object.yaml":        object,
		"kustomization.yaml": map[string]any{"resources": []string{"object.yaml"}, "patches": patches},
	} {
		encoded, err := yaml.Marshal(content)
		if err != nil {
			return nil, err
		}
		if err := memory.WriteFile(file, encoded); err != nil {
			return nil, err
		}
	}
	rendered, err := generator.Build(memory, ".")
	if err != nil {
		return nil, fmt.Errorf("cannot apply the patches of the FluxInstance: %w", err)
	}
	encoded, err := rendered.AsYaml()
	if err != nil {
		return nil, err
	}
	return ssautil.ReadObject(bytes.NewReader(encoded))
}

func readManifests(file string) ([]*unstructured.Unstructured, error) {
	content, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return ssautil.ReadObjects(bytes.NewReader(content))
}

// findInstance returns the FluxInstance in a cluster's folder.
func findInstance(folder string) (*unstructured.Unstructured, error) {
	files, err := filepath.Glob(filepath.Join(folder, "flux-system", "*.yaml"))
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		objects, err := readManifests(file)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		for _, object := range objects {
			if object.GetKind() == "FluxInstance" {
				return object, nil
			}
		}
	}
	return nil, fmt.Errorf("no FluxInstance found in %s", filepath.Join(folder, "flux-system"))
}
