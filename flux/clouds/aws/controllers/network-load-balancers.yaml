# Without this annotation, the cloud controller manager creates a Classic Load Balancer. It has no flag to change that
# (kubernetes/cloud-provider-aws, `isNLB` in pkg/providers/v1/aws_loadbalancer.go).
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: network-load-balancers
spec:
  failurePolicy: Fail
  reinvocationPolicy: IfNeeded
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [services]
  matchConditions:
    - name: for-the-cloud-controller-manager
      expression: object.spec.type == 'LoadBalancer' && !has(object.spec.loadBalancerClass)
    - name: without-a-type
      expression: "!('service.beta.kubernetes.io/aws-load-balancer-type' in object.metadata.?annotations.orValue({}))"
    # The controller cannot change the type of an existing load balancer.
    - name: not-an-existing-classic-load-balancer
      expression: >-
        oldObject == null || oldObject.spec.type != 'LoadBalancer' ||
        oldObject.metadata.?annotations[?'service.beta.kubernetes.io/aws-load-balancer-type'].orValue('') == 'nlb'
  mutations:
    - patchType: ApplyConfiguration
      applyConfiguration:
        expression: >-
          Object{metadata: Object.metadata{annotations: {'service.beta.kubernetes.io/aws-load-balancer-type': 'nlb'}}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: network-load-balancers
spec:
  policyName: network-load-balancers
