package main

import (
	"fmt"
	"math"

	"github.com/cilium/cilium/pkg/identity"
	"github.com/cilium/cilium/pkg/policy"
	"github.com/cilium/cilium/pkg/types"
	"github.com/cilium/cilium/pkg/u8proto"
)

// cluster has the endpoints of a request, with the policy maps that an agent would load for them.
type cluster struct {
	endpoints  map[string]*endpoint
	namedPorts types.NamedPortMultiMap
}

func newCluster(objects *objects, specs []endpointSpec) (*cluster, error) {
	identities, namedPorts := identity.ListReservedIdentities(), types.NewNamedPortMultiMap()
	c := &cluster{map[string]*endpoint{}, namedPorts}
	for index, spec := range specs {
		endpoint, err := newEndpoint(objects, spec, identity.NumericIdentity(index))
		if err != nil {
			return nil, fmt.Errorf("endpoint %q: %w", spec.Name, err)
		}
		if c.endpoints[spec.Name] != nil {
			return nil, fmt.Errorf("two endpoints have the name %q", spec.Name)
		}
		c.endpoints[spec.Name] = endpoint
		identities[endpoint.identity.ID] = endpoint.identity.LabelArray
		namedPorts.Update(endpoint.identity.ID, nil, endpoint.namedPorts)
	}

	repository := policy.NewPolicyRepository(logger, identities, nil, nil, nil, nil)
	repository.SetNamedPortsGetter(c)
	repository.UpdateIdentities(identities, nil)
	for resource, rules := range objects.policies {
		repository.ReplaceByResource(rules, resource)
	}

	// Without a proxy port, Cilium would leave out ports with L7 rules.
	redirects := map[string]uint16{policy.FallbackRedirectID: math.MaxUint16}
	for name, endpoint := range c.endpoints {
		if !endpoint.isPod {
			continue
		}
		selected, _, err := repository.ComputeSelectorPolicy(endpoint.identity)
		if err != nil {
			return nil, fmt.Errorf("policy of %q: %w", name, err)
		}
		endpoint.policy = selected.DistillPolicy(logger, endpoint, redirects)
		if err := endpoint.policy.Ready(); err != nil {
			return nil, fmt.Errorf("policy of %q: %w", name, err)
		}
	}
	return c, nil
}

// GetNamedPorts resolves the named ports of egress rules.
func (c *cluster) GetNamedPorts() types.NamedPortMultiMap { return c.namedPorts }

func (c *cluster) allows(connection connection) (bool, error) {
	from, to := c.endpoints[connection.From], c.endpoints[connection.To]
	if from == nil || to == nil {
		return false, fmt.Errorf("%q or %q is not an endpoint", connection.From, connection.To)
	}
	protocol, err := u8proto.ParseProtocol(connection.Protocol)
	if err != nil {
		return false, err
	}
	egress := policy.EgressKey().WithIdentity(to.identity.ID).WithPortProto(protocol, connection.Port)
	ingress := policy.IngressKey().WithIdentity(from.identity.ID).WithPortProto(protocol, connection.Port)
	return from.allows(egress) && to.allows(ingress), nil
}

func (c *cluster) scan(ports []port) (open []connection, err error) {
	for fromName, from := range c.endpoints {
		for toName, to := range c.endpoints {
			if !from.isPod && !to.isPod {
				continue
			}
			for _, port := range ports {
				candidate := connection{fromName, toName, port}
				if allowed, err := c.allows(candidate); err != nil {
					return nil, err
				} else if allowed {
					open = append(open, candidate)
				}
			}
		}
	}
	return open, nil
}
