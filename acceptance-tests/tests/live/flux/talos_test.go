package live

import (
	"errors"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/function"
	"github.com/zclconf/go-cty/cty/function/stdlib"
)

// machineConfig is the documents of an environment's machine config patches.
type machineConfig []object

// readMachineConfig returns the patches that the module `talos-patches` selects, for the newest Talos version.
func readMachineConfig(profile string) (config machineConfig) {
	file, problems := hclsyntax.ParseConfig([]byte(read(*repository, "terraform/modules/talos-patches/main.tf")), "main.tf", hcl.InitialPos)
	check(errors.Join(problems.Errs()...))
	scope := &hcl.EvalContext{
		Variables: map[string]cty.Value{"var": cty.ObjectVal(map[string]cty.Value{
			"pod_encryption": cty.True,
			"profile":        cty.StringVal(profile),
			"variant":        cty.StringVal("since-v1.14"),
		})},
		Functions: map[string]function.Function{"compact": stdlib.CompactFunc, "contains": stdlib.ContainsFunc},
	}
	locals := map[string]cty.Value{}
	for _, name := range []string{"has_machines", "is_monitored", "all_nodes", "control_plane"} {
		scope.Variables["local"] = cty.ObjectVal(locals)
		locals[name], problems = file.Body.(*hclsyntax.Body).Blocks[0].Body.Attributes[name].Expr.Value(scope)
		check(errors.Join(problems.Errs()...))
	}
	for _, name := range append(locals["all_nodes"].AsValueSlice(), locals["control_plane"].AsValueSlice()...) {
		config = append(config, parse(read(*repository, "terraform/talos/patches", name.AsString()))...)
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
