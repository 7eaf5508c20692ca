package live

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// largeDefinition is the size in bytes from which TestServe leaves out a definition that flux/ does not use. The stand-ins and
// the plugin need some of the smaller ones.
const largeDefinition = 64 << 10

var (
	kindField   = regexp.MustCompile(`kind: (\w+)`)
	definedKind = regexp.MustCompile(`(?m)^  names:\n(?:    .*\n)*?    kind: (\w+)$`)
)

// usedKinds returns the kinds that the manifests in flux/ name.
var usedKinds = sync.OnceValue(func() map[string]bool {
	kinds := map[string]bool{}
	for _, file := range yamlFiles(filepath.Join(*repository, "flux")) {
		for _, match := range kindField.FindAllStringSubmatch(read(file), -1) {
			kinds[match[1]] = true
		}
	}
	return kinds
})

// isLeftOut returns whether a file only has a definition that the cluster does without. Such definitions would take a third of
// the API server's CPU time. Only TestServe leaves them out, because its users test the plugin, and not the charts.
func isLeftOut(file string) bool {
	if *served == "" || must(os.Stat(file)).Size() < largeDefinition {
		return false
	}
	kinds := definedKind.FindAllStringSubmatch(read(file), -1)
	return len(kinds) == 1 && !usedKinds()[kinds[0][1]]
}

// yamlFiles returns the YAML files in a folder and below it, without the plugin's test data.
func yamlFiles(folder string) (files []string) {
	check(filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && entry.Name() == "plugins" {
			return filepath.SkipDir
		}
		if strings.HasSuffix(path, ".yaml") {
			files = append(files, path)
		}
		return err
	}))
	return files
}

// define installs the custom resource definitions of API groups from -definitions. A group can be a pattern.
func (c *cluster) define(groups ...string) error {
	for _, group := range groups {
		files := must(filepath.Glob(filepath.Join(*definitions, group, "*.yaml")))
		if len(files) == 0 {
			return fmt.Errorf("%s has no definitions of %s", *definitions, group)
		}
		for _, file := range slices.DeleteFunc(files, isLeftOut) {
			if err := c.create(nil, parse(read(file))[0]); err != nil {
				return err
			}
		}
	}
	return nil
}

// defineBackups lets the API server store the objects that apps get for K8up, whose definitions are only in its chart.
func (c *cluster) defineBackups() (err error) {
	schema := object{"openAPIV3Schema": object{"type": "object", "x-kubernetes-preserve-unknown-fields": true}}
	for _, kind := range []string{"PodConfig", "Schedule"} {
		plural := strings.ToLower(kind) + "s"
		err = errors.Join(err, c.create(nil, newObject("apiextensions.k8s.io/v1", "CustomResourceDefinition", "", plural+".k8up.io", object{"spec": object{
			"group": "k8up.io", "scope": "Namespaced", "names": object{"kind": kind, "plural": plural},
			"versions": []object{{"name": "v1", "served": true, "storage": true, "schema": schema}},
		}})))
	}
	return err
}

func (c *cluster) definitionsAreEstablished() (err error) {
	for _, definition := range c.list(definitionKind) {
		err = errors.Join(err, c.need(definitionKind, "", definition.name(), "Established"))
	}
	return err
}
