package main

import (
	"bytes"
	"context"
	"fmt"
	"os"

	securejoin "github.com/cyphar/filepath-securejoin"
	kustomizev1 "github.com/fluxcd/kustomize-controller/api/v1"
	generator "github.com/fluxcd/pkg/kustomize"
	ssautil "github.com/fluxcd/pkg/ssa/utils"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
)

// A kustomizationBuild builds one Flux Kustomization with the same steps as kustomize-controller v1.9. It does not decrypt
// Secrets, since that code is internal to the controller.
type kustomizationBuild struct {
	source        string
	ignore        string
	kustomization *unstructured.Unstructured
	objects       []*unstructured.Unstructured
	strict        bool
}

func (b kustomizationBuild) run(ctx context.Context) (objects []*unstructured.Unstructured, err error) {
	// The envsubst library panics on some substrings. Controllers recover from panics and report an error.
	defer func() {
		if reason := recover(); reason != nil {
			objects, err = nil, fmt.Errorf("recovered from a panic: %v", reason)
		}
	}()
	// Decoding into the typed object removes unknown fields, as in the controller.
	var typed kustomizev1.Kustomization
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(b.kustomization.Object, &typed); err != nil {
		return nil, fmt.Errorf("invalid Kustomization: %w", err)
	}
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&typed)
	if err != nil {
		return nil, fmt.Errorf("invalid Kustomization: %w", err)
	}

	root, err := os.MkdirTemp("", "flux-oracle-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(root)
	if err := copyArtifact(b.source, b.ignore, root); err != nil {
		return nil, fmt.Errorf("source: %w", err)
	}
	folder, err := securejoin.SecureJoin(root, typed.Spec.Path)
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(folder); err != nil {
		return nil, fmt.Errorf("kustomization path not found: %w", err)
	}

	if _, err := generator.NewGenerator(root, unstructured.Unstructured{Object: fields}).WriteFile(folder); err != nil {
		return nil, err
	}
	manifests, err := b.render(ctx, root, folder, typed, fields)
	if err != nil {
		return nil, err
	}
	objects, err = ssautil.ReadObjects(bytes.NewReader(manifests))
	if err != nil {
		return nil, err
	}
	if common := typed.Spec.CommonMetadata; common != nil {
		ssautil.SetCommonMetadata(objects, common.Labels, common.Annotations)
	}
	return objects, nil
}

func (b kustomizationBuild) render(ctx context.Context, root, folder string, typed kustomizev1.Kustomization, fields map[string]any) ([]byte, error) {
	// false: does not allow remote bases, which need the network.
	rendered, err := generator.SecureBuild(root, folder, false)
	if err != nil {
		return nil, fmt.Errorf("kustomize build failed: %w", err)
	}
	cluster, err := newCluster(b.objects)
	if err != nil {
		return nil, err
	}
	for _, resource := range rendered.Resources() {
		if resource.GetName() == "" || resource.GetKind() == "" || resource.GetApiVersion() == "" {
			return nil, fmt.Errorf("failed to decode Kubernetes apiVersion, kind and name from: %v", resource.String())
		}
		if typed.Spec.PostBuild == nil {
			continue
		}
		substituted, err := generator.SubstituteVariables(ctx, cluster, unstructured.Unstructured{Object: fields}, resource,
			generator.SubstituteWithStrict(b.strict),
			generator.SubstituteWithAlways(typed.GetSubstituteStrategy() == kustomizev1.SubstituteStrategyAlways))
		if err != nil {
			return nil, fmt.Errorf("post build failed for '%s/%s': %w", resource.GetGvk(), resource.GetName(), err)
		}
		if substituted == nil {
			continue
		}
		if _, err := rendered.Replace(resource); err != nil {
			return nil, err
		}
	}
	manifests, err := rendered.AsYaml()
	if err != nil {
		return nil, fmt.Errorf("kustomize build failed: %w", err)
	}
	return manifests, nil
}
