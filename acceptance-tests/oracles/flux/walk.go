package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

const clustersFolder = "flux/clusters"

func walkRepository(ctx context.Context, repository string, clusters []string, objects bool, out io.Writer) error {
	if len(clusters) == 0 {
		folders, err := os.ReadDir(filepath.Join(repository, clustersFolder))
		if err != nil {
			return err
		}
		for _, folder := range folders {
			if folder.IsDir() {
				clusters = append(clusters, folder.Name())
			}
		}
	}
	source, err := os.MkdirTemp("", "flux-oracle-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(source)
	if err := copyArtifact(repository, "", source); err != nil {
		return err
	}
	var failures []error
	for _, name := range clusters {
		walk := clusterWalk{source: source, cluster: name, out: out, printObjects: objects}
		if err := walk.run(ctx); err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", name, err))
		}
	}
	return errors.Join(failures...)
}

// A clusterWalk builds the root Kustomization of a cluster, and then all Kustomizations that builds contain. Each build can use
// the ConfigMaps and Secrets of earlier ones.
type clusterWalk struct {
	source       string
	cluster      string
	out          io.Writer
	printObjects bool

	queue   []*unstructured.Unstructured
	seen    map[string]bool
	configs []*unstructured.Unstructured
	total   int
}

func (w *clusterWalk) run(ctx context.Context) error {
	folder := filepath.Join(w.source, clustersFolder, w.cluster)
	instance, err := findInstance(folder)
	if err != nil {
		return err
	}
	root, err := rootKustomization(instance)
	if err != nil {
		return err
	}
	w.seen = map[string]bool{}
	w.enqueue(root)
	// The root can need the ConfigMap of this child, so `bootstrap` creates the first one.
	state, err := readManifests(filepath.Join(folder, "state.yaml"))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	for _, kustomization := range state {
		w.enqueue(kustomization)
	}
	// Failed builds are retried as long as others succeed, since these may add missing ConfigMaps.
	var failures []error
	for progress := true; progress && len(w.queue) > 0; {
		round := w.queue
		w.queue, failures, progress = nil, nil, false
		for _, next := range round {
			if err := w.build(ctx, next); err != nil {
				failures = append(failures, fmt.Errorf("Kustomization %s/%s: %w", next.GetNamespace(), next.GetName(), err))
				w.queue = append(w.queue, next)
			} else {
				progress = true
			}
		}
	}
	if !w.printObjects {
		fmt.Fprintf(w.out, "%s: %d objects of %d Kustomizations\n", w.cluster, w.total, len(w.seen))
	}
	return errors.Join(failures...)
}

func (w *clusterWalk) enqueue(kustomization *unstructured.Unstructured) {
	key := kustomization.GetNamespace() + "/" + kustomization.GetName()
	if !w.seen[key] {
		w.seen[key] = true
		w.queue = append(w.queue, kustomization)
	}
}

func (w *clusterWalk) build(ctx context.Context, kustomization *unstructured.Unstructured) error {
	build := kustomizationBuild{source: w.source, kustomization: kustomization, objects: w.configs, strict: true}
	objects, err := build.run(ctx)
	if err != nil {
		return err
	}
	w.total += len(objects)
	for _, object := range objects {
		switch {
		case object.GetKind() == "Kustomization" && strings.HasPrefix(object.GetAPIVersion(), "kustomize.toolkit.fluxcd.io/"):
			w.enqueue(object)
		case object.GetAPIVersion() == "v1" && (object.GetKind() == "ConfigMap" || object.GetKind() == "Secret"):
			w.configs = append(w.configs, object)
		}
	}
	if !w.printObjects {
		_, err := fmt.Fprintf(w.out, "%s: %s/%s: %d\n", w.cluster, kustomization.GetNamespace(), kustomization.GetName(), len(objects))
		return err
	}
	lines := json.NewEncoder(w.out)
	lines.SetEscapeHTML(false)
	for _, object := range objects {
		line := map[string]any{"cluster": w.cluster, "kustomization": kustomization.GetName(), "object": object.Object}
		if err := lines.Encode(line); err != nil {
			return err
		}
	}
	return nil
}
