package live

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

const releaseKind = "HelmRelease.helm.toolkit.fluxcd.io"

// groupsOfCharts lists the API groups that a chart defines, for charts that are not in .build/charts.
var groupsOfCharts = map[string][]string{
	"external-secrets":         {"external-secrets.io", "generators.external-secrets.io"},
	"fdb-operator":             {"apps.foundationdb.org"},
	"kube-prometheus-stack":    {"monitoring.coreos.com"},
	"prometheus-operator-crds": {"monitoring.coreos.com"},
	"trivy-operator":           {"aquasecurity.github.io"},
	"trust-manager":            {"trust.cert-manager.io"},
}

// startHelm plays helm-controller. It installs each generation of a release once, and uninstalls nothing.
func (c *cluster) startHelm() {
	c.installPostRenderer()
	var attempted sync.Map
	// One release at a time: together, their definitions make a busy API server time out.
	var installing sync.Mutex
	c.standIn(releaseKind, func(release object) error {
		attempt := fmt.Sprint(release.text("metadata", "uid"), release.generation())
		if _, done := attempted.Load(attempt); done {
			return nil
		}
		values, err := c.valuesOf(release)
		name, version, source := c.chartOf(release)
		err = errors.Join(err, c.need(source.kind, source.namespace, source.name, "Ready"))
		for _, other := range release.list("spec", "dependsOn") {
			err = errors.Join(err, c.need(releaseKind, cmp.Or(other.text("namespace"), release.namespace()), other.text("name"), "Ready"))
		}
		if err != nil {
			return c.setReady(release, "", "DependencyNotReady", err)
		}
		progress := condition("Reconciling", "Progressing", "", nil)
		progress["message"] = "helm installs the chart, and waits for its workloads"
		if err := c.setStatus(release, object{"observedGeneration": release.generation(), "conditions": []object{progress}}); err != nil {
			return err
		}
		attempted.Store(attempt, true)
		c.tasks.Go(func() {
			installing.Lock()
			defer installing.Unlock()
			if err := c.setReady(release, "InstallSucceeded", "InstallFailed", c.installRelease(release, name, version, values)); err != nil {
				c.stop(fmt.Errorf("%s failed: %w", release.id(), err))
			}
		})
		return nil
	})
}

// chartOf returns the name, the version and the source of a release's chart.
func (c *cluster) chartOf(release object) (name, version string, source entry) {
	chart := release.at("spec", "chart", "spec")
	reference := merged(chart.at("sourceRef"), release.at("spec", "chartRef"))
	source = entry{reference.text("kind") + "." + sourceGroup, cmp.Or(reference.text("namespace"), release.namespace()), reference.text("name")}
	spec := c.get(source.kind, source.namespace, source.name).at("spec")
	return path.Base(cmp.Or(chart.text("chart"), spec.text("url"))), cmp.Or(chart.text("version"), spec.text("ref", "tag"), spec.text("ref", "semver")), source
}

func (c *cluster) valuesOf(release object) (values object, err error) {
	for _, reference := range release.list("spec", "valuesFrom") {
		kind, name, key := reference.text("kind"), reference.text("name"), cmp.Or(reference.text("valuesKey"), "values.yaml")
		if err := c.needKeys(kind, release.namespace(), name, key); err != nil {
			if reference["optional"] == true {
				continue
			}
			return nil, err
		}
		value := c.get(kind, release.namespace(), name).text("data", key)
		if kind == "Secret" {
			value = string(as[[]byte](value))
		}
		if target := reference.text("targetPath"); target != "" {
			var nested any = value
			for _, field := range slices.Backward(strings.Split(target, ".")) {
				nested = object{field: nested}
			}
			value = string(encode(nested))
		}
		values = merged(append([]object{values}, parse(value)...)...)
	}
	return merged(values), nil
}

func (c *cluster) installRelease(release object, name, version string, valuesFrom object) error {
	namespace := cmp.Or(release.text("spec", "targetNamespace"), release.namespace())
	// The local copy can have another version than the source, if the version is in the name of a Git tag.
	charts := must(filepath.Glob(filepath.Join(*build, "charts", name+"-[v0-9]*")))
	if len(charts) == 0 {
		c.note("HelmReleases that are marked ready, without pods", release.name())
		if name == "k8up" {
			return errors.Join(c.need("Namespace", "", namespace), c.retry(release, c.defineBackups))
		}
		if release.text("spec", "install", "crds") == "Skip" {
			return c.need("Namespace", "", namespace)
		}
		return errors.Join(c.need("Namespace", "", namespace), c.retry(release, func() error { return c.define(groupsOfCharts[name]...) }))
	}
	local := strings.TrimPrefix(filepath.Base(charts[0]), name+"-")
	if strings.TrimPrefix(local, "v") != strings.TrimPrefix(version, "v") {
		c.t.Logf("%s asks for version %q of its chart, and gets %s", release.id(), version, local)
	}
	c.note("HelmReleases that helm installs", release.name())

	directory := c.path("releases", release.namespace(), release.name())
	args := []string{
		"upgrade", "--install", cmp.Or(release.text("spec", "releaseName"), release.name()), copyChart(charts[0], directory), "--namespace=" + namespace,
		"--values=" + write(filepath.Join(directory, "values-from.json"), encode(valuesFrom)),
		"--values=" + write(filepath.Join(directory, "values.json"), encode(release.at("spec", "values"))),
		"--take-ownership", "--server-side=true", "--force-conflicts", "--timeout=1h", "--disable-openapi-validation", "--qps=500", "--burst-limit=500",
	}
	if release.get("spec", "install", "disableWait") != true {
		args = append(args, "--wait", "--wait-for-jobs")
	}
	if release.text("spec", "install", "crds") == "Skip" {
		args = append(args, "--skip-crds")
	}
	if release.get("spec", "install", "createNamespace") == true {
		args = append(args, "--create-namespace")
	}
	if renderers := release.list("spec", "postRenderers"); renderers != nil {
		var patches, images []object
		for _, renderer := range renderers {
			patches, images = append(patches, renderer.list("kustomize", "patches")...), append(images, renderer.list("kustomize", "images")...)
		}
		write(filepath.Join(directory, "kustomization.yaml"), encode(object{"resources": []string{"rendered.yaml"}, "patches": patches, "images": images}))
		args = append(args, "--post-renderer=kustomize", "--post-renderer-args="+directory)
	}
	return c.retry(release, func() error {
		_, err := c.run("helm", args...)
		return err
	})
}

// retry repeats an installation as helm-controller does. On a busy machine, definitions exceed the timeouts of Helm and of the
// API server.
func (c *cluster) retry(release object, install func() error) error {
	for attempt := 1; ; attempt++ {
		err := install()
		if err == nil || attempt == 3 || c.ctx.Err() != nil {
			return err
		}
		c.t.Logf("%s failed: %v", release.id(), err)
	}
}

// copyChart moves `crds` into a subchart. Helm does not store those in the release's Secret, which has no room for Kyverno's
// definitions.
func copyChart(chart, directory string) string {
	copied := filepath.Join(directory, "chart")
	check(os.RemoveAll(copied))
	check(os.CopyFS(copied, os.DirFS(chart)))
	for _, file := range yamlFiles(copied) {
		if isLeftOut(file) {
			check(os.Remove(file))
		}
	}
	if _, err := os.Stat(filepath.Join(copied, "crds")); err == nil {
		write(filepath.Join(copied, "charts/definitions/Chart.yaml"), encode(object{"apiVersion": "v2", "name": "definitions", "version": "1.0.0"}))
		check(os.Rename(filepath.Join(copied, "crds"), filepath.Join(copied, "charts/definitions/crds")))
	}
	return copied
}

// installPostRenderer adds a plugin to helm that runs kustomize in the directory of its argument.
func (c *cluster) installPostRenderer() {
	plugin := c.path("helm-plugins", "kustomize")
	script := write(filepath.Join(plugin, "render"), []byte("#!/bin/sh\ncat >\"$1/rendered.yaml\" && exec kustomize build \"$1\"\n"))
	check(os.Chmod(script, 0o700))
	write(filepath.Join(plugin, "plugin.yaml"), encode(object{
		"apiVersion": "v1", "type": "postrenderer/v1", "name": "kustomize", "version": "1.0.0", "runtime": "subprocess",
		"runtimeConfig": object{"platformCommand": []object{{"command": script}}},
	}))
}

// needOperator returns an error unless a release of one of the charts is ready.
func (c *cluster) needOperator(charts ...string) error {
	if c.hasPods {
		return nil // such a cluster has no release for an operator that is a stand-in
	}
	for _, release := range c.list(releaseKind) {
		if name, _, _ := c.chartOf(release); slices.Contains(charts, name) && release.is("Ready") {
			return nil
		}
	}
	return fmt.Errorf("no release of %s is ready", strings.Join(charts, " or "))
}
