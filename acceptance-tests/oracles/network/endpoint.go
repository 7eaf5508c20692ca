package main

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"

	"github.com/cilium/cilium/pkg/endpoint/regeneration"
	"github.com/cilium/cilium/pkg/identity"
	"github.com/cilium/cilium/pkg/k8s"
	corev1 "github.com/cilium/cilium/pkg/k8s/slim/k8s/api/core/v1"
	metav1 "github.com/cilium/cilium/pkg/k8s/slim/k8s/apis/meta/v1"
	"github.com/cilium/cilium/pkg/labels"
	"github.com/cilium/cilium/pkg/labelsfilter"
	"github.com/cilium/cilium/pkg/policy"
	"github.com/cilium/cilium/pkg/types"
	"github.com/cilium/cilium/pkg/u8proto"
)

type endpointSpec struct {
	Name           string                 `json:"name"`
	Entity         string                 `json:"entity"`
	Address        netip.Addr             `json:"address"`
	Namespace      string                 `json:"namespace"`
	Labels         map[string]string      `json:"labels"`
	ServiceAccount string                 `json:"serviceAccount"`
	Ports          []corev1.ContainerPort `json:"ports"`
}

type endpoint struct {
	identity   *identity.Identity
	isPod      bool
	namedPorts types.NamedPortMap
	policy     *policy.EndpointPolicy
}

// newEndpoint gives each pod and address its own numeric identity, which it derives from `index`.
func newEndpoint(objects *objects, spec endpointSpec, index identity.NumericIdentity) (*endpoint, error) {
	switch {
	case spec.Entity != "":
		reserved := identity.LookupReservedIdentity(identity.GetReservedID(spec.Entity))
		if reserved == nil {
			return nil, fmt.Errorf("unknown entity %q", spec.Entity)
		}
		return &endpoint{identity: reserved}, nil
	case spec.Address.IsValid():
		prefix := netip.PrefixFrom(spec.Address, spec.Address.BitLen())
		return &endpoint{identity: identity.NewIdentity(identity.IdentityScopeLocal+1+index, labels.GetCIDRLabels(prefix))}, nil
	case spec.Namespace == "":
		return nil, errors.New("set `namespace`, `entity` or `address`")
	}

	// The API server's defaults.
	for index := range spec.Ports {
		spec.Ports[index].Protocol = cmp.Or(spec.Ports[index].Protocol, corev1.ProtocolTCP)
	}
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: spec.Name, Namespace: spec.Namespace, Labels: spec.Labels},
		Spec:       corev1.PodSpec{ServiceAccountName: cmp.Or(spec.ServiceAccount, "default"), Containers: []corev1.Container{{Ports: spec.Ports}}},
	}
	namedPorts, podLabels := k8s.GetPodMetadata(logger, objects.namespace(spec.Namespace), pod)
	identityLabels, _ := labelsfilter.Filter(labels.Map2Labels(podLabels, labels.LabelSourceK8s))
	for _, label := range k8s.NamedPortsIdentityLabels(namedPorts) {
		identityLabels[label.Key] = label
	}
	id := identity.GetMinimalAllocationIdentity(0) + index
	return &endpoint{identity: identity.NewIdentity(id, identityLabels), isPod: true, namedPorts: namedPorts}, nil
}

func (e *endpoint) allows(key policy.Key) bool {
	if !e.isPod {
		return true
	}
	entry, _, _ := e.policy.Lookup(key)
	return !entry.IsDeny()
}

// The remaining methods implement policy.PolicyOwner.

func (e *endpoint) GetIngressNamedPort(name string, protocol u8proto.U8proto) uint16 {
	port, _ := e.namedPorts.GetNamedPort(name, protocol) // 0 makes Cilium skip the rule
	return port
}

func (e *endpoint) GetID() uint64                               { return uint64(e.identity.ID) }
func (e *endpoint) IsHost() bool                                { return false }
func (e *endpoint) PolicyDebug(string, ...any)                  {}
func (e *endpoint) PreviousMapStateSizes() policy.MapStateSizes { return policy.MapStateSizes{} }

func (e *endpoint) RegenerateIfAlive(*regeneration.ExternalRegenerationMetadata) <-chan bool {
	done := make(chan bool)
	close(done)
	return done
}
