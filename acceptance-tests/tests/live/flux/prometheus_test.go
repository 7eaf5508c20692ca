package live

// createPrometheus creates the StatefulSets that the chart kube-prometheus-stack and its operator would, because they are large.
func (c *cluster) createPrometheus(release object) error {
	if chart, _, _ := c.chartOf(release); chart != "kube-prometheus-stack" || !release.is("Ready") {
		return nil
	}
	c.note("Prometheus operator", "the pods and claims of Prometheus and Alertmanager")
	for _, name := range []string{"prometheus", "alertmanager"} {
		values := release.at("spec", "values", name)
		if values["enabled"] == false {
			continue
		}
		spec := values.at(name + "Spec")
		pod := restrictedPod(object{"app.kubernetes.io/name": name}, object{"name": name, "image": "quay.io/prometheus/" + name, "resources": spec["resources"]})
		pod = merged(pod, object{"spec": pick(spec, append(placement, "volumes")...)})
		set := newWorkload("StatefulSet", release.namespace(), name, max(1, spec.number("replicas")), pod)
		if claim := spec.at("storageSpec", "volumeClaimTemplate"); claim != nil {
			set.at("spec")["volumeClaimTemplates"] = []object{merged(claim, object{"metadata": object{"name": "data"}})}
		}
		if err := c.create(release, set); err != nil {
			return err
		}
	}
	return nil
}
