package live

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// workloadsRun returns an error for each workload that lacks pods, and for each pod that does not run. Flux does not wait for all
// of them.
func (c *cluster) workloadsRun() (err error) {
	for _, kind := range []string{"Deployment.apps", "ReplicaSet.apps", "DaemonSet.apps", "StatefulSet.apps", "Job.batch"} {
		for _, workload := range c.list(kind) {
			if reason := c.whyNotReady(workload); reason != "" || kind == "Job.batch" && !workload.is("Complete") {
				err = errors.Join(err, explained{c, workload, cmp.Or(reason, "not complete")})
			}
		}
	}
	for _, pod := range c.list("Pod") {
		if pod.text("status", "phase") == "Pending" {
			err = errors.Join(err, fmt.Errorf("%s: %s", pod.id(), cmp.Or(pod.condition("PodScheduled").text("message"), c.whyNotReady(pod))))
		}
	}
	for _, claim := range c.list("PersistentVolumeClaim") {
		if problem := c.problem(claim); problem != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", claim.id(), problem))
		}
	}
	return err
}

// explained is an error that looks up the object's events only when it is printed.
type explained struct {
	c      *cluster
	o      object
	reason string
}

func (e explained) Error() string {
	return fmt.Sprintf("%s: %s", e.o.id(), cmp.Or(e.c.lastWarning(e.o), e.reason))
}

// startCronJobs creates a Job of each CronJob. That includes the suspended ones, because a setting can turn them on.
func (c *cluster) startCronJobs() {
	for _, cronJob := range c.list("CronJob.batch") {
		job := newObject("batch/v1", "Job", cronJob.namespace(), cronJob.name()+"-once", cronJob.at("spec", "jobTemplate"))
		delete(job.at("spec"), "ttlSecondsAfterFinished")
		c.install("kubectl", job)
		c.await("the Job exists", func() error { return c.need("Job.batch", job.namespace(), job.name()) })
	}
}

// restrictedPod returns a pod template that meets the Pod Security level `restricted`.
func restrictedPod(labels object, containers ...object) object {
	for i, container := range containers {
		containers[i] = merged(object{"securityContext": object{
			"allowPrivilegeEscalation": false, "capabilities": object{"drop": []string{"ALL"}},
			"runAsNonRoot": true, "seccompProfile": object{"type": "RuntimeDefault"},
		}}, container)
	}
	return merged(object{"metadata": object{"labels": labels}, "spec": object{"containers": containers}})
}

// newWorkload returns a Deployment, a DaemonSet or a StatefulSet that selects all labels of the template.
func newWorkload(kind, namespace, name string, replicas int64, template object) object {
	spec := object{"selector": object{"matchLabels": template.at("metadata", "labels")}, "template": template}
	if kind != "DaemonSet" {
		spec["replicas"] = replicas
	}
	return newObject("apps/v1", kind, namespace, name, object{"spec": spec})
}

// named returns the item of a list that has a name, or nil.
func named(items []object, name string) object {
	if i := slices.IndexFunc(items, func(item object) bool { return item.text("name") == name }); i >= 0 {
		return items[i]
	}
	return nil
}

// pick returns some fields of an object.
func pick(o object, fields ...string) object {
	picked := object{}
	for _, field := range fields {
		picked[field] = o[field]
	}
	return merged(picked)
}

// placement lists the fields of a pod that decide where it runs.
var placement = []string{"affinity", "nodeSelector", "priorityClassName", "tolerations", "topologySpreadConstraints"}
