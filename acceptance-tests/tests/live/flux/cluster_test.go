package live

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/restmapper"
	"k8s.io/client-go/tools/clientcmd"
)

// cluster is a temporary cluster for one directory of flux/clusters.
type cluster struct {
	t          *testing.T
	name       string
	settings   object // the data of cluster-settings
	region     object // the environment's file, with the keys of this region on top
	dir        string // for temporary files
	hasPods    bool   // whether containers run: offline_test.go
	hasMounts  bool   // whether a kubelet runs, whose volumes stay mounted until isolate.sh ends
	losesNodes bool   // whether a node without heartbeats becomes unready
	// Pairs of texts in testdata/node, and what replaces them.
	nodeOverrides []string

	ctx   context.Context
	stop  context.CancelCauseFunc
	tasks sync.WaitGroup

	config *rest.Config
	client *dynamic.DynamicClient
	watches
	report
}

func newCluster(t *testing.T, name string) *cluster {
	// Not t.TempDir: the path of a socket must be short.
	c := &cluster{t: t, dir: must(os.MkdirTemp("", "flux-live"))}
	c.readSettings(cmp.Or(*deployment, *repository), name)
	c.ctx, c.stop = context.WithCancelCause(context.Background())
	check(os.RemoveAll(filepath.Dir(c.log(""))))
	check(os.MkdirAll(filepath.Dir(c.log("")), 0o755))
	t.Cleanup(func() {
		c.stop(nil)
		c.tasks.Wait()
		if !c.hasMounts {
			check(os.RemoveAll(c.dir))
		}
	})
	return c
}

func (c *cluster) readSettings(root, name string) {
	c.name = name
	settings, state := settingsIn(filepath.Join(root, "flux/clusters", name))
	c.settings = merged(settings, state).at("data")
	environment := parse(read(root, "environments", c.settings.text("ENVIRONMENT")+".yaml"))[0]
	c.region = merged(environment, environment.at("regions", c.settings.text("REGION")))
}

// settingsIn returns the ConfigMaps cluster-settings and cluster-state of a cluster's directory.
func settingsIn(directory string) (settings, state object) {
	state = parse(read(directory, "state/role.yaml"))[0]
	if tags, err := os.ReadFile(filepath.Join(directory, "state/image-tags.yaml")); err == nil {
		state = merged(state, parse(string(tags))[0])
	}
	return parse(read(directory, "cluster-settings.yaml"))[0], state
}

func (c *cluster) path(name ...string) string {
	return filepath.Join(c.dir, filepath.Join(name...))
}

// startControlPlane starts etcd and Kubernetes with the settings of Talos. The overrides are flags of the API server.
func (c *cluster) startControlPlane(talos machineConfig, overrides ...string) {
	store, peers := "http://"+freeAddress(), "http://"+freeAddress()
	c.serve("etcd", "--data-dir=etcd", "--unsafe-no-fsync", "--log-level=warn",
		"--listen-client-urls="+store, "--advertise-client-urls="+store,
		"--listen-peer-urls="+peers, "--initial-advertise-peer-urls="+peers, "--initial-cluster=default="+peers)

	address, token := freeAddress(), rand.Text()
	_, port, _ := net.SplitHostPort(address)
	certificate, key := authority.files("127.0.0.1", c.serviceAddress(1), "kubernetes.default")
	write(c.path("server.crt"), certificate)
	write(c.path("server.key"), key)
	write(c.path("ca.crt"), authority.pem)
	c.serve("kube-apiserver", append([]string{"--etcd-servers=" + store, "--bind-address=127.0.0.1", "--secure-port=" + port,
		"--tls-cert-file=server.crt", "--tls-private-key-file=server.key",
		"--service-account-key-file=server.key", "--service-account-signing-key-file=server.key", "--service-account-issuer=https://127.0.0.1",
		"--service-cluster-ip-range=" + c.region.text("service_cidr"), "--endpoint-reconciler-type=none", "--advertise-address=127.0.0.1",
		"--token-auth-file=" + write(c.path("tokens.csv"), []byte(token+",admin,admin,system:masters\n")),
		"--admission-control-config-file=" + write(c.path("admission.json"), encode(talos.admission())),
		"--egress-selector-config-file=" + write(c.path("egress.json"), encode(c.egressConfiguration())),
		"--enable-admission-plugins=NodeRestriction", "--authorization-mode=Node,RBAC", "--allow-privileged", "--anonymous-auth=false",
	}, overrides...)...)

	kubeconfig := write(c.path("kubeconfig"), encode(object{
		"apiVersion": "v1", "kind": "Config", "current-context": "live",
		"clusters": []object{{"name": "live", "cluster": object{"server": "https://" + address, "certificate-authority": c.path("ca.crt")}}},
		"users":    []object{{"name": "admin", "user": object{"token": token}}},
		"contexts": []object{{"name": "live", "context": object{"cluster": "live", "user": "admin"}}},
	}))
	c.config = must(clientcmd.BuildConfigFromFlags("", kubeconfig))
	c.config.QPS, c.config.WarningHandler = -1, rest.NoWarnings{}
	c.client = must(dynamic.NewForConfig(c.config))
	api := must(discovery.NewDiscoveryClientForConfig(c.config))
	// There is nothing to watch yet.
	if err := wait.PollUntilContextTimeout(c.ctx, 100*time.Millisecond, *patience, true, func(ctx context.Context) (bool, error) {
		return api.RESTClient().Get().AbsPath("/readyz").Do(ctx).Error() == nil, nil
	}); err != nil {
		c.t.Fatalf("kube-apiserver is not ready: %v\n%s", context.Cause(c.ctx), tail(read(c.log("kube-apiserver")), 20))
	}
	c.builtIn = restmapper.NewDiscoveryRESTMapper(must(restmapper.GetAPIGroupResources(api)))

	common := []string{"--kubeconfig=" + kubeconfig, "--secure-port=0", "--leader-elect=false", "--kube-api-qps=500", "--kube-api-burst=500"}
	c.serve("kube-scheduler", common...)
	if !c.losesNodes {
		common = append(common, "--node-monitor-grace-period=1h") // nodes stay ready without heartbeats
	}
	// Nothing attaches volumes.
	c.serve("kube-controller-manager", append(common, "--root-ca-file=ca.crt", "--service-account-private-key-file=server.key",
		"--controllers=*,-persistentvolume-attach-detach-controller", "--flex-volume-plugin-dir="+c.path("volume-plugins"))...)
}

// serviceAddress returns an address at the start of the Services' CIDR block.
func (c *cluster) serviceAddress(offset byte) string {
	address, _, err := net.ParseCIDR(c.region.text("service_cidr"))
	check(err)
	address[len(address)-1] += offset
	return address.String()
}

// apply creates or updates an object with server-side apply.
func (c *cluster) apply(manager string, o object) error {
	resource, err := c.resource(o)
	if err == nil {
		_, err = resource.Apply(c.ctx, o.name(), as[object](o).unstructured(), metav1.ApplyOptions{FieldManager: manager, Force: true})
	}
	if err != nil {
		return fmt.Errorf("%s: %w", o.id(), err)
	}
	return nil
}

// install applies objects, and fails the test if the API server refuses one.
func (c *cluster) install(manager string, objects ...object) {
	for _, o := range objects {
		if err := c.apply(manager, o); err != nil {
			c.t.Fatal(err)
		}
	}
}

// create creates an object for its owner, unless it exists.
func (c *cluster) create(owner, o object) error {
	if c.get(kindOf(o), o.namespace(), o.name()) != nil {
		return nil
	}
	if owner != nil && (owner.namespace() == "" || owner.namespace() == o.namespace()) {
		reference := object{"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": owner.name(), "uid": owner.text("metadata", "uid")}
		o = merged(o, object{"metadata": object{"ownerReferences": []object{reference}}})
	}
	return c.apply("stand-in", o)
}

// patch sends a JSON merge patch. It fails if the patch has a field that the schema does not have.
func (c *cluster) patch(o, patch object, subresource ...string) error {
	resource, err := c.resource(o)
	if err == nil {
		options := metav1.PatchOptions{FieldManager: "stand-in", FieldValidation: metav1.FieldValidationStrict}
		_, err = resource.Patch(c.ctx, o.name(), "application/merge-patch+json", encode(patch), options, subresource...)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", o.id(), err)
	}
	return nil
}

// setStatus sets fields of the status, unless they have these values.
func (c *cluster) setStatus(o, status object) error {
	if string(encode(merged(o.at("status"), status))) == string(encode(merged(o.at("status")))) {
		return nil
	}
	return c.patch(o, object{"status": status}, "status")
}
