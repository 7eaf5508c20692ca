package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	ssautil "github.com/fluxcd/pkg/ssa/utils"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
)

// newCluster returns a client for a cluster that contains only the ConfigMaps and Secrets among the objects. A build reads
// nothing else. Of two objects with the same name, it contains the last one.
func newCluster(objects []*unstructured.Unstructured) (client.Client, error) {
	configs := map[client.ObjectKey]map[string]client.Object{}
	for _, object := range objects {
		config, err := toConfig(object)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", ssautil.FmtUnstructured(object), err)
		}
		if config == nil {
			continue
		}
		key := client.ObjectKeyFromObject(config)
		if configs[key] == nil {
			configs[key] = map[string]client.Object{}
		}
		configs[key][object.GetKind()] = config
	}
	scheme := runtime.NewScheme()
	if err := corev1.AddToScheme(scheme); err != nil {
		return nil, err
	}
	builder := fake.NewClientBuilder().WithScheme(scheme)
	for _, kinds := range configs {
		for _, object := range kinds {
			builder = builder.WithObjects(object)
		}
	}
	return builder.Build(), nil
}

// toConfig converts a ConfigMap or Secret. It returns nil for other objects.
func toConfig(object *unstructured.Unstructured) (client.Object, error) {
	if object.GetAPIVersion() != "v1" {
		return nil, nil
	}
	switch object.GetKind() {
	case "ConfigMap":
		var configMap corev1.ConfigMap
		return &configMap, runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &configMap)
	case "Secret":
		var secret corev1.Secret
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &secret); err != nil {
			return nil, err
		}
		// The API server copies stringData to data.
		for key, value := range secret.StringData {
			if secret.Data == nil {
				secret.Data = map[string][]byte{}
			}
			secret.Data[key] = []byte(value)
		}
		secret.StringData = nil
		return &secret, nil
	}
	return nil, nil
}

// readObjects reads a JSON list of objects, or a JSON string that contains YAML.
func readObjects(input json.RawMessage) ([]*unstructured.Unstructured, error) {
	if len(input) == 0 || string(input) == "null" {
		return nil, nil
	}
	if text := ""; json.Unmarshal(input, &text) == nil {
		return ssautil.ReadObjects(bytes.NewReader([]byte(text)))
	}
	var plain []map[string]any
	if err := json.Unmarshal(input, &plain); err != nil {
		return nil, err
	}
	objects := make([]*unstructured.Unstructured, len(plain))
	for i, fields := range plain {
		objects[i] = &unstructured.Unstructured{Object: fields}
	}
	return objects, nil
}

// readObject reads a JSON object, or a JSON string that contains YAML.
func readObject(input json.RawMessage) (*unstructured.Unstructured, error) {
	if len(input) == 0 {
		return nil, errors.New("it is missing")
	}
	if text := ""; json.Unmarshal(input, &text) == nil {
		return ssautil.ReadObject(bytes.NewReader([]byte(text)))
	}
	return ssautil.ReadObject(bytes.NewReader(input))
}
