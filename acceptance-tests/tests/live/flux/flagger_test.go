package live

import (
	"cmp"
	"errors"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
)

const (
	nameLabel      = "app.kubernetes.io/name"
	autoscalerKind = "HorizontalPodAutoscaler.autoscaling"
)

func (c *cluster) startFlagger() {
	c.standIn("Canary.flagger.app", func(canary object) error {
		if err := c.needOperator("flagger"); err != nil || canary.text("status", "phase") == "Initialized" {
			return err
		}
		c.note("Flagger", "initializes a Canary: primary, autoscaler, Services and route; scales the target to zero; no analysis")
		err := c.initializeCanary(canary)
		phase, promoted := "Initialized", condition("Promoted", "Initialized", "", nil)
		if err != nil {
			phase, promoted = "Initializing", merged(promoted, object{"status": "Unknown", "reason": "Initializing"})
		}
		promoted["lastUpdateTime"] = started
		return errors.Join(err, c.setStatus(canary, object{"phase": phase, "conditions": []object{promoted}}))
	})
}

// initializeCanary follows the order of Flagger, in which the target and the primary run at the same time.
func (c *cluster) initializeCanary(canary object) error {
	namespace, name := canary.namespace(), canary.text("spec", "targetRef", "name")
	primaryName := name + "-primary"
	if err := cmp.Or(c.needRollout(namespace, name), c.needMetricTemplates(canary)); err != nil {
		return err
	}
	target := c.get("Deployment.apps", namespace, name)
	primaryLabels := object{nameLabel: primaryName}
	template := merged(target.at("spec", "template"), object{"metadata": object{"labels": primaryLabels}})
	primary := newWorkload("Deployment", namespace, primaryName, max(1, target.number("spec", "replicas")), template)
	primary.at("spec")["selector"] = object{"matchLabels": primaryLabels}
	if err := cmp.Or(c.create(canary, primary), c.needRollout(namespace, primaryName)); err != nil {
		return err
	}

	service := canary.at("spec", "service")
	apex := cmp.Or(service.text("name"), name)
	ports := []object{merged(object{"name": cmp.Or(service.text("portName"), "http")}, pick(service, "port", "targetPort"))}
	for _, container := range template.list("spec", "containers") {
		for _, port := range container.list("ports") {
			if service["portDiscovery"] == true && port["containerPort"] != cmp.Or(service["targetPort"], service["port"]) && port["name"] != service["targetPort"] {
				ports = append(ports, object{"name": port["name"], "port": port["containerPort"]})
			}
		}
	}
	var objects []object
	for suffix, selected := range map[string]string{"": primaryName, "-primary": primaryName, "-canary": name} {
		objects = append(objects, newObject("v1", "Service", namespace, apex+suffix, object{"spec": object{"selector": object{nameLabel: selected}, "ports": ports}}))
	}
	if parents := service["gatewayRefs"]; parents != nil {
		rule := object{"backendRefs": []object{{"name": apex + "-primary", "port": service["port"]}}}
		spec := object{"parentRefs": parents, "hostnames": service["hosts"], "rules": []object{rule}}
		objects = append(objects, newObject("gateway.networking.k8s.io/v1", "HTTPRoute", namespace, apex, object{"spec": spec}))
	}
	if scaler := canary.text("spec", "autoscalerRef", "name"); scaler != "" {
		if err := c.need(autoscalerKind, namespace, scaler); err != nil {
			return err
		}
		spec := merged(c.get(autoscalerKind, namespace, scaler).at("spec"), object{"scaleTargetRef": object{"name": primaryName}},
			canary.at("spec", "autoscalerRef", "primaryScalerReplicas"))
		objects = append(objects, newObject("autoscaling/v2", "HorizontalPodAutoscaler", namespace, scaler+"-primary", object{"spec": spec}))
	}
	for _, o := range objects {
		// Not `create`: Flagger overwrites a Service from Git.
		if err := c.apply("flagger", o); err != nil {
			return err
		}
	}
	return c.patch(target, object{"spec": object{"replicas": 0}})
}

func (c *cluster) needRollout(namespace, name string) error {
	if err := c.need("Deployment.apps", namespace, name); err != nil {
		return err
	}
	deployment := typed[appsv1.Deployment](c.get("Deployment.apps", namespace, name))
	if deployment.Status.ObservedGeneration < deployment.Generation || deployment.Status.AvailableReplicas < *deployment.Spec.Replicas {
		return fmt.Errorf("Deployment %s lacks available pods", key(namespace, name))
	}
	return nil
}

func (c *cluster) needMetricTemplates(canary object) (err error) {
	for _, metric := range canary.list("spec", "analysis", "metrics") {
		if reference := metric.at("templateRef"); reference != nil {
			err = errors.Join(err, c.need("MetricTemplate.flagger.app", cmp.Or(reference.text("namespace"), canary.namespace()), reference.text("name")))
		}
	}
	return err
}
