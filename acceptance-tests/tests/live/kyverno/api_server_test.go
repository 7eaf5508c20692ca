package kyverno

import (
	"testing"
	"time"

	"github.com/go-logr/logr"
	policiesv1beta1 "github.com/kyverno/api/api/policies.kyverno.io/v1beta1"
	"github.com/kyverno/kyverno/pkg/admissionpolicy"
	engineapi "github.com/kyverno/kyverno/pkg/engine/api"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	admission "k8s.io/api/admissionregistration/v1"
	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	"sigs.k8s.io/controller-runtime/pkg/log"
)

// Production's policies on a real API server, with Kyverno down. Unlike the CLI, it also sends updates and ephemeral containers.
func TestAPIServerWithoutKyverno(t *testing.T) {
	t.Parallel()
	log.SetLogger(logr.Discard())
	server := envtest.Environment{ControlPlaneStartTimeout: 5 * time.Minute, ControlPlaneStopTimeout: time.Minute}
	server.ControlPlane.GetAPIServer().Path = program("kube-apiserver")
	server.ControlPlane.Etcd = &envtest.Etcd{Path: program("etcd")}
	config, err := server.Start()
	require.NoError(t, err)
	t.Cleanup(func() { server.Stop() })
	client := kubernetes.NewForConfigOrDie(config)
	pods := client.CoreV1().Pods("default")
	dryRun := []string{meta.DryRunAll}
	create := func(pod *core.Pod) error {
		_, err := client.CoreV1().Pods(pod.Namespace).Create(t.Context(), pod, meta.CreateOptions{DryRun: dryRun})
		return err
	}
	update := func(pod *core.Pod) error {
		_, err := pods.Update(t.Context(), pod, meta.UpdateOptions{DryRun: dryRun})
		return err
	}
	debug := func(pod *core.Pod, container core.Container) error {
		pod = pod.DeepCopy()
		container.Name = "debugger"
		pod.Spec.EphemeralContainers = []core.EphemeralContainer{{EphemeralContainerCommon: core.EphemeralContainerCommon(container)}}
		_, err := pods.UpdateEphemeralContainers(t.Context(), pod.Name, pod, meta.UpdateOptions{DryRun: dryRun})
		return err
	}

	const database, engine, foreign = "docker.io/foundationdb/fdb-kubernetes-monitor:7.3.0", "ghcr.io/inferadb/engine:v1.0.0", "example.com/tool:1"
	existing := map[string]*core.Pod{}
	for _, image := range []string{database, engine, foreign} {
		pod := compliantPod(image)
		pod.Name, pod.GenerateName = "", "existing-"
		existing[image] = must(pods.Create(t.Context(), pod, meta.CreateOptions{}))
	}
	production := environments(t)["production"]
	installGeneratedPolicies(t, client, production.objects("ValidatingPolicy"))
	installUnreachableWebhook(t, client, *named(t, production.policies(), "image-signatures"))

	unlabelled, privileged := compliantPod(database), compliantPod(database)
	unlabelled.Labels = nil
	privileged.Spec.Containers[0].SecurityContext.Privileged = new(true)
	require.EventuallyWithT(t, func(t *assert.CollectT) { // the server loads policies in the background
		assert.ErrorContains(t, create(compliantPod(foreign)), "Image example.com/tool:1 is not from an allowed registry")
		assert.ErrorContains(t, create(unlabelled), "Add the label app.kubernetes.io/name")
		assert.ErrorContains(t, create(privileged), "Container main has too many capabilities")
		assert.ErrorContains(t, create(compliantPod(engine)), "failed calling webhook")
	}, 2*time.Minute, 100*time.Millisecond)

	assert.NoError(t, create(compliantPod(database)), "the database does not need Kyverno")
	repair := compliantPod(foreign)
	repair.Namespace, repair.Labels, repair.Spec.Containers[0].SecurityContext = "kube-system", nil, nil
	assert.NoError(t, create(repair), "kube-system is exempt")

	for image, pod := range existing {
		annotated := pod.DeepCopy()
		annotated.Annotations = map[string]string{"changed": "true"}
		assert.NoError(t, update(annotated), "an update that keeps the image %s", image)
	}
	for image, message := range map[string]string{foreign: "not from an allowed registry", engine: "failed calling webhook"} {
		changed := existing[database].DeepCopy()
		changed.Spec.Containers[0].Image = image
		assert.ErrorContains(t, update(changed), message)
		assert.ErrorContains(t, debug(existing[database], compliantPod(image).Spec.Containers[0]), message)
	}
	assert.ErrorContains(t, debug(existing[database], privileged.Spec.Containers[0]), "Container debugger has too many capabilities")
	assert.NoError(t, debug(existing[engine], compliantPod(database).Spec.Containers[0]))
}

func compliantPod(image string) *core.Pod {
	return &core.Pod{
		ObjectMeta: meta.ObjectMeta{Namespace: "default", Name: "new", Labels: map[string]string{"app.kubernetes.io/name": "test"}},
		Spec: core.PodSpec{Containers: []core.Container{{
			Name: "main", Image: image, SecurityContext: &core.SecurityContext{Capabilities: &core.Capabilities{Drop: []core.Capability{"ALL"}}},
		}}},
	}
}

// installGeneratedPolicies converts the policies with Kyverno's own code.
func installGeneratedPolicies(t *testing.T, client kubernetes.Interface, policies []object) {
	for _, built := range policies {
		var policy policiesv1beta1.ValidatingPolicy
		require.NoError(t, runtime.DefaultUnstructuredConverter.FromUnstructured(built.Object, &policy))
		policy.UID = "1"
		// Kyverno's conditions for generating a ValidatingAdmissionPolicy.
		require.True(t, policy.Spec.GenerateValidatingAdmissionPolicyEnabled(), policy.Name)
		require.Equal(t, []string{}, policy.Spec.AutogenConfiguration.PodControllers.Controllers, policy.Name)

		name := meta.ObjectMeta{Name: "vpol-" + policy.Name}
		generated, binding := admission.ValidatingAdmissionPolicy{ObjectMeta: name}, admission.ValidatingAdmissionPolicyBinding{ObjectMeta: name}
		require.NoError(t, admissionpolicy.BuildValidatingAdmissionPolicy(nil, &generated, engineapi.NewValidatingPolicy(&policy), nil))
		require.NoError(t, admissionpolicy.BuildValidatingAdmissionPolicyBinding(&binding, engineapi.NewValidatingPolicy(&policy)))
		_, err := client.AdmissionregistrationV1().ValidatingAdmissionPolicies().Create(t.Context(), &generated, meta.CreateOptions{})
		require.NoError(t, err)
		_, err = client.AdmissionregistrationV1().ValidatingAdmissionPolicyBindings().Create(t.Context(), &binding, meta.CreateOptions{})
		require.NoError(t, err)
	}
}

// installUnreachableWebhook registers a webhook with the policy's rules and conditions, as Kyverno does once the policy refuses
// pods.
func installUnreachableWebhook(t *testing.T, client kubernetes.Interface, built object) {
	var policy policiesv1beta1.ImageValidatingPolicy
	require.NoError(t, runtime.DefaultUnstructuredConverter.FromUnstructured(built.Object, &policy))
	webhook := admission.ValidatingWebhook{
		Name:                    "signatures.kyverno.svc",
		ClientConfig:            admission.WebhookClientConfig{Service: &admission.ServiceReference{Namespace: "kyverno", Name: "kyverno-svc"}},
		MatchConditions:         policy.Spec.MatchConditions,
		NamespaceSelector:       policy.Spec.MatchConstraints.NamespaceSelector,
		FailurePolicy:           new(admission.Fail),
		SideEffects:             new(admission.SideEffectClassNoneOnDryRun),
		AdmissionReviewVersions: []string{"v1"},
	}
	for _, rule := range policy.Spec.MatchConstraints.ResourceRules {
		webhook.Rules = append(webhook.Rules, rule.RuleWithOperations)
	}
	configuration := admission.ValidatingWebhookConfiguration{ObjectMeta: meta.ObjectMeta{Name: "kyverno"}, Webhooks: []admission.ValidatingWebhook{webhook}}
	_, err := client.AdmissionregistrationV1().ValidatingWebhookConfigurations().Create(t.Context(), &configuration, meta.CreateOptions{})
	require.NoError(t, err)
}
