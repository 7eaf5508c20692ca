// Command network-oracle decides with Cilium's policy engine whether network policies allow connections.
//
// It reads one JSON request per line from standard input and writes one JSON response per line to standard output:
//
//	{"objects": [{a Namespace or a policy}, …], "endpoints": [{an endpoint}, …],
//	 "connections": [{"from": NAME, "to": NAME, "port": 443, "protocol": "TCP"}, …]}
//
// An endpoint is a pod, an entity (world, kube-apiserver, host or remote-node), or an address outside the cluster:
//
//	{"name": NAME, "namespace": "…", "labels": {…}, "serviceAccount": "…", "ports": [{"name": "…", "containerPort": 80, "protocol": "TCP"}]}
//	{"name": NAME, "entity": "world"}
//	{"name": NAME, "address": "10.20.0.1"}
//
// A response is {"allowed": [true, …]}, with one value for each connection, or {"error": "…"}. A connection is allowed if the
// egress policy of its source and the ingress policy of its destination allow it. Only pods have policies.
//
// If a request has {"scan": [{"port": 443, "protocol": "TCP"}, …]}, the response also has {"open": [{a connection}, …]}: all
// allowed connections on these ports from or to a pod.
package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"

	"github.com/cilium/cilium/pkg/defaults"
	"github.com/cilium/cilium/pkg/labelsfilter"
	"github.com/cilium/cilium/pkg/option"
	"github.com/cilium/cilium/pkg/policy"
	"github.com/cilium/cilium/pkg/policy/api"
)

// clusterName is the default of Cilium's chart.
const clusterName = "default"

var logger = slog.New(slog.DiscardHandler)

type request struct {
	Objects     []json.RawMessage `json:"objects"`
	Endpoints   []endpointSpec    `json:"endpoints"`
	Connections []connection      `json:"connections"`
	Scan        []port            `json:"scan"`
}

type port struct {
	Port     uint16 `json:"port"`
	Protocol string `json:"protocol"`
}

type connection struct {
	From string `json:"from"`
	To   string `json:"to"`
	port
}

type response struct {
	Allowed []bool       `json:"allowed,omitzero"`
	Open    []connection `json:"open,omitzero"`
	Error   string       `json:"error,omitzero"`
}

func main() {
	if err := serve(os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "network-oracle:", err)
		os.Exit(1)
	}
}

func serve(input io.Reader, output io.Writer) error {
	if err := configure(); err != nil {
		return err
	}
	lines, responses := bufio.NewReader(input), json.NewEncoder(output)
	for {
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) && len(line) == 0 {
			return nil
		} else if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		answered, err := answer(line)
		if err != nil {
			answered = &response{Error: err.Error()}
		}
		if err := responses.Encode(answered); err != nil {
			return err
		}
	}
}

// configure sets the options that an agent has with terraform/talos/cilium-values.yaml.
func configure() error {
	option.Config.ClusterName = clusterName
	option.Config.EnableIPv6 = false
	option.Config.EnableNonDefaultDenyPolicies = defaults.EnableNonDefaultDenyPolicies
	// In Kubernetes, the agent turns the default `auto` into `always`.
	option.Config.UnsafeDaemonConfigOption.AllowLocalhost = option.AllowLocalhostAlways
	policy.SetPolicyEnabled(option.DefaultEnforcement)
	api.InitEntities(clusterName)
	return labelsfilter.ParseLabelPrefixCfg(logger, nil, nil, "")
}

func answer(line []byte) (*response, error) {
	var asked request
	if err := json.Unmarshal(line, &asked); err != nil {
		return nil, err
	}
	objects, err := parseObjects(asked.Objects)
	if err != nil {
		return nil, err
	}
	cluster, err := newCluster(objects, asked.Endpoints)
	if err != nil {
		return nil, err
	}
	allowed := make([]bool, len(asked.Connections))
	for index, connection := range asked.Connections {
		if allowed[index], err = cluster.allows(connection); err != nil {
			return nil, fmt.Errorf("connection %d: %w", index, err)
		}
	}
	open, err := cluster.scan(asked.Scan)
	return &response{Allowed: allowed, Open: open}, err
}
