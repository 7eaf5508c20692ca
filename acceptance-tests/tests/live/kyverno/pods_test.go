package kyverno

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
)

// The signatures of our real images cannot be checked offline, so this leaves out the ImageValidatingPolicy.
func TestEveryPodOfEveryClusterIsAdmitted(t *testing.T) {
	exempt := documented(t, "namespace")
	standIns := parse(t, read(t, "testdata/stand-ins.yaml"))
	for _, c := range clusters(t) {
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			pods := podsOf(t, c)
			for _, release := range c.releases() {
				own := slices.DeleteFunc(slices.Clone(standIns), func(pod object) bool { return pod.GetAnnotations()["release"] != release.Name })
				if release.NotRendered != "" && !slices.Contains(exempt, release.Namespace) {
					assert.NotEmpty(t, own, "The chart of %s cannot be rendered. Add its pods to testdata/stand-ins.yaml.", release.Name)
				}
				pods = append(pods, own...)
			}

			policies := c.objects("ValidatingPolicy")
			passed := map[string]int{}
			for _, result := range apply(t, policies, pods) {
				pod := result.Resources[0].Namespace + "/" + result.Resources[0].Name
				assert.Equal(t, "pass", result.Result, "%s: %s: %s", pod, result.Policy, result.Message)
				passed[pod]++
			}
			for _, pod := range pods {
				expected := len(policies)
				if slices.Contains(exempt, pod.GetNamespace()) {
					expected = 0
				}
				name := pod.GetNamespace() + "/" + pod.GetName()
				assert.Equal(t, expected, passed[name], "number of policies that checked %s", name)
			}
			require.NotEmpty(t, passed)
			t.Logf("%d pods checked, %d in exempt namespaces", len(passed), len(pods)-len(passed))
		})
	}
}

// podsOf returns a pod for each pod template of the cluster, in any kind of object.
func podsOf(t *testing.T, c cluster) (pods []object) {
	for _, owner := range c.objects() {
		switch owner.GetKind() {
		case "CustomResourceDefinition", "EnvoyProxy": // schemas, and patches of pods
			continue
		}
		// local-path-provisioner reads its helper from a ConfigMap, and gives it its own service account.
		if helper := text(owner.Object, "data", "helperPod.yaml"); helper != "" {
			pod := parse(t, helper)[0]
			provisioner := named(t, c.objects("Deployment"), "local-path-provisioner")
			pod.Object["spec"].(map[string]any)["serviceAccountName"] = text(provisioner.Object, "spec", "template", "spec", "serviceAccountName")
			pods = append(pods, pod)
		}
		for index, template := range templates(owner.Object) {
			pod := object{Object: map[string]any{"apiVersion": "v1", "kind": "Pod", "spec": normalized(t, template["spec"])}}
			pod.SetNamespace(owner.GetNamespace())
			pod.SetName(fmt.Sprintf("%s.%s.%d", owner.GetName(), owner.GetKind(), index))
			labels, _, _ := unstructured.NestedStringMap(template, "metadata", "labels")
			pod.SetLabels(labels)
			if owner.GroupVersionKind().Group == "apps.foundationdb.org" {
				addFoundationDBImages(owner, pod)
			}
			pods = append(pods, pod)
		}
	}
	return pods
}

// normalized removes null fields, as the API server does.
func normalized(t *testing.T, spec any) map[string]any {
	var typed core.PodSpec
	require.NoError(t, json.Unmarshal(must(json.Marshal(spec)), &typed))
	return must(runtime.DefaultUnstructuredConverter.ToUnstructured(&typed))
}

func templates(value any) (all []map[string]any) {
	switch value := value.(type) {
	case map[string]any:
		if len(items(value, "spec", "containers")) > 0 {
			return []map[string]any{value}
		}
		for _, key := range slices.Sorted(maps.Keys(value)) {
			all = append(all, templates(value[key])...)
		}
	case []any:
		for _, item := range value {
			all = append(all, templates(item)...)
		}
	}
	return all
}

// With the unified image, the operator gives all of its containers the image of `mainContainer`. Its default has no registry.
func addFoundationDBImages(owner, pod object) {
	image := "foundationdb/fdb-kubernetes-monitor"
	if configs := items(owner.Object, "spec", "mainContainer", "imageConfigs"); len(configs) > 0 {
		image = text(configs[0], "baseImage")
	}
	for _, container := range append(items(pod.Object, "spec", "containers"), items(pod.Object, "spec", "initContainers")...) {
		if container["image"] == nil {
			container["image"] = image + ":" + text(owner.Object, "spec", "version")
		}
	}
}
