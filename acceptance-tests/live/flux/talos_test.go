package live

import (
	"errors"
	"regexp"
	"slices"
	"strings"
)

// machineConfig is the documents of an environment's machine config patches.
type machineConfig []object

// readMachineConfig returns the patches that the environment's main.tf lists, for the newest Talos version.
func readMachineConfig(environment string) (config machineConfig) {
	main := strings.NewReplacer(
		"${local.environment}", environment,
		"${var.regions[each.key].talos_patches}", "since-v1.14",
		"${local.region_values[each.key].talos_patches}", "since-v1.14",
	).Replace(read(*repository, "terraform/environments", environment, "main.tf"))
	for _, match := range regexp.MustCompile(`file\("\$\{local\.patches\}/([^"]+)"\)`).FindAllStringSubmatch(main, -1) {
		config = append(config, parse(read(*repository, "terraform/talos/patches", match[1]))...)
	}
	return config
}

// admission returns the Pod Security defaults of Talos, with the patches.
func (config machineConfig) admission() object {
	podSecurity := object{
		"apiVersion": "pod-security.admission.config.k8s.io/v1", "kind": "PodSecurityConfiguration",
		"defaults":   object{"enforce": "baseline", "audit": "restricted", "warn": "restricted"},
		"exemptions": object{"namespaces": []string{"kube-system"}},
	}
	for _, document := range config {
		if document.text("kind") == "KubeAdmissionControlConfig" && document.text("name") == "PodSecurity" {
			podSecurity = merged(podSecurity, document.at("configuration"))
		}
	}
	return object{
		"apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration",
		"plugins": []object{{"name": "PodSecurity", "configuration": podSecurity}},
	}
}

func (config machineConfig) taintsControlPlane() bool {
	return !slices.ContainsFunc(config, func(document object) bool {
		return document.text("kind") == "KubeNodeConfig" && document.text("taints", controlPlaneRole, "$patch") == "delete"
	})
}

// startTalos applies the boot manifests, and plays the parts of Talos and Cilium that the tree relies on.
func (c *cluster) startTalos(config machineConfig) {
	c.note("Talos", "applies the boot manifests, and writes the Secrets of Talos service accounts")
	c.note("cilium-operator", "defines the kinds of cilium.io")
	if c.cloud() == "digitalocean" {
		c.install("provider", newSecret("kube-system", "digitalocean", "access-token"))
	}
	var allowed []string
	for _, document := range config {
		for _, manifest := range document.list("cluster", "inlineManifests") {
			c.install("talos", parse(manifest.text("contents"))...)
		}
		allowed = append(allowed, document.texts("machine", "features", "kubernetesTalosAPIAccess", "allowedKubernetesNamespaces")...)
	}
	if err := c.define("cilium.io"); err != nil {
		c.t.Fatal(err)
	}
	c.standIn("ServiceAccount.talos.dev", func(account object) error {
		if !slices.Contains(allowed, account.namespace()) {
			return errors.New("the machine config does not allow this namespace to use the Talos API")
		}
		return c.create(account, newSecret(account.namespace(), account.name(), "config"))
	})
}
