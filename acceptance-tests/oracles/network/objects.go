package main

import (
	"encoding/json"
	"errors"
	"fmt"

	ipcache "github.com/cilium/cilium/pkg/ipcache/types"
	"github.com/cilium/cilium/pkg/k8s"
	ciliumv2 "github.com/cilium/cilium/pkg/k8s/apis/cilium.io/v2"
	corev1 "github.com/cilium/cilium/pkg/k8s/slim/k8s/api/core/v1"
	networkingv1 "github.com/cilium/cilium/pkg/k8s/slim/k8s/api/networking/v1"
	metav1 "github.com/cilium/cilium/pkg/k8s/slim/k8s/apis/meta/v1"
	"github.com/cilium/cilium/pkg/policy/types"
	"github.com/cilium/cilium/pkg/policy/utils"
)

// objects are the Namespaces and policies of a request.
type objects struct {
	namespaceLabels map[string]map[string]string
	policies        map[ipcache.ResourceID]types.PolicyEntries
}

func parseObjects(documents []json.RawMessage) (*objects, error) {
	parsed := &objects{map[string]map[string]string{}, map[ipcache.ResourceID]types.PolicyEntries{}}
	for _, document := range documents {
		var object struct {
			Kind     string            `json:"kind"`
			Metadata metav1.ObjectMeta `json:"metadata"`
		}
		if err := json.Unmarshal(document, &object); err != nil {
			return nil, err
		}
		if err := parsed.add(object.Kind, object.Metadata, document); err != nil {
			return nil, fmt.Errorf("%s %s/%s: %w", object.Kind, object.Metadata.Namespace, object.Metadata.Name, err)
		}
	}
	return parsed, nil
}

func (o *objects) add(kind string, metadata metav1.ObjectMeta, document []byte) (err error) {
	switch kind {
	case "Namespace":
		o.namespaceLabels[metadata.Name] = metadata.Labels
	case "NetworkPolicy":
		o.policies[ipcache.NewResourceID(ipcache.ResourceKindNetpol, metadata.Namespace, metadata.Name)], err = parseNetworkPolicy(document)
	case "CiliumNetworkPolicy":
		o.policies[ipcache.NewResourceID(ipcache.ResourceKindCNP, metadata.Namespace, metadata.Name)], err = parseCiliumPolicy(document, metadata.Namespace)
	case "CiliumClusterwideNetworkPolicy":
		o.policies[ipcache.NewResourceID(ipcache.ResourceKindCCNP, "", metadata.Name)], err = parseCiliumPolicy(document, "")
	default:
		err = errors.New("neither a Namespace nor a network policy")
	}
	return err
}

// namespace returns a namespace with the label that the API server adds.
func (o *objects) namespace(name string) *corev1.Namespace {
	labels := map[string]string{}
	for key, value := range o.namespaceLabels[name] {
		labels[key] = value
	}
	labels["kubernetes.io/metadata.name"] = name
	return &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: labels}}
}

func parseNetworkPolicy(document []byte) (types.PolicyEntries, error) {
	var policy networkingv1.NetworkPolicy
	if err := json.Unmarshal(document, &policy); err != nil {
		return nil, err
	}
	return k8s.ParseNetworkPolicy(logger, clusterName, &policy)
}

// The agent, too, parses a cluster-wide policy as a CiliumNetworkPolicy without a namespace.
func parseCiliumPolicy(document []byte, namespace string) (types.PolicyEntries, error) {
	var policy ciliumv2.CiliumNetworkPolicy
	if err := json.Unmarshal(document, &policy); err != nil {
		return nil, err
	}
	policy.Namespace = namespace
	rules, err := policy.Parse(logger, clusterName)
	if err != nil {
		return nil, err
	}
	return utils.RulesToPolicyEntries(rules), nil
}
