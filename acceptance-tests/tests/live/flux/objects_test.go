package live

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/yaml"
)

// object is a Kubernetes object, or a part of one. Missing fields read as zero values.
type object map[string]any

func (o object) get(path ...string) any {
	var value any = map[string]any(o)
	for _, key := range path {
		parent, _ := value.(map[string]any)
		value = parent[key]
	}
	return value
}

func (o object) text(path ...string) string {
	value, _ := o.get(path...).(string)
	return value
}

func (o object) number(path ...string) int64 {
	value, _ := o.get(path...).(int64)
	return value
}

func (o object) at(path ...string) object {
	value, _ := o.get(path...).(map[string]any)
	return value
}

func (o object) list(path ...string) (items []object) {
	values, _ := o.get(path...).([]any)
	for _, value := range values {
		if item, ok := value.(map[string]any); ok {
			items = append(items, item)
		}
	}
	return items
}

func (o object) texts(path ...string) []string { return as[[]string](o.get(path...)) }
func (o object) name() string                  { return o.text("metadata", "name") }
func (o object) namespace() string             { return o.text("metadata", "namespace") }
func (o object) generation() int64             { return o.number("metadata", "generation") }
func (o object) deleted() bool                 { return o.get("metadata", "deletionTimestamp") != nil }
func (o object) annotation(key string) string  { return o.text("metadata", "annotations", key) }

// id returns the kind and the name for messages, such as `Secret inferadb/engine`.
func (o object) id() string { return o.text("kind") + " " + key(o.namespace(), o.name()) }

func (o object) unstructured() *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: o}
}

func (o object) condition(kind string) object {
	conditions := o.list("status", "conditions")
	if i := slices.IndexFunc(conditions, func(one object) bool { return one.text("type") == kind }); i >= 0 {
		return conditions[i]
	}
	return nil
}

func (o object) is(condition string) bool { return o.condition(condition).text("status") == "True" }

func key(namespace, name string) string {
	if namespace == "" {
		return name
	}
	return namespace + "/" + name
}

func newObject(apiVersion, kind, namespace, name string, fields object) object {
	o := object{"apiVersion": apiVersion, "kind": kind, "metadata": object{"name": name, "namespace": namespace}}
	return merged(o, fields)
}

// condition returns a status condition that is true unless there is an error.
func condition(kind, reason, failure string, err error) object {
	if err != nil {
		return object{"type": kind, "status": "False", "reason": failure, "message": err.Error(), "lastTransitionTime": started}
	}
	return object{"type": kind, "status": "True", "reason": reason, "message": "set by a stand-in", "lastTransitionTime": started}
}

// started is the time in all conditions, so that a stand-in's result depends on its input alone.
var started = time.Now().UTC().Format(time.RFC3339)

// merged returns a copy of the first object with the fields of the others. Lists are replaced, and nil values are ignored.
func merged(objects ...object) object {
	result := object{}
	for _, o := range objects {
		for key, value := range as[map[string]any](o) {
			if inner, ok := value.(map[string]any); ok {
				result[key] = map[string]any(merged(result.at(key), inner))
			} else if value != nil {
				result[key] = value
			}
		}
	}
	return result
}

// as converts a value through JSON. The result shares no memory with the value.
func as[T any](value any) (result T) {
	if o, ok := any(&result).(*object); ok {
		*o = as[map[string]any](value)
		return result
	}
	check(utiljson.Unmarshal(encode(value), &result))
	return result
}

func typed[T any](o object) *T {
	var result T
	check(runtime.DefaultUnstructuredConverter.FromUnstructured(o, &result))
	return &result
}

func encode(value any) []byte { return must(json.Marshal(value)) }

// parse returns the documents of a YAML file.
func parse(text string) (objects []object) {
	decoder := yaml.NewYAMLToJSONDecoder(bytes.NewBufferString(text))
	for {
		var document json.RawMessage
		err := decoder.Decode(&document)
		if errors.Is(err, io.EOF) {
			return objects
		}
		check(err)
		if o := as[object](document); len(o) > 0 {
			objects = append(objects, o)
		}
	}
}

func read(path ...string) string { return string(must(os.ReadFile(filepath.Join(path...)))) }

func write(path string, content []byte) string {
	check(os.MkdirAll(filepath.Dir(path), 0o700))
	check(os.WriteFile(path, content, 0o600))
	return path
}

// check panics on an error that is not about the tree, such as a full disk.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
