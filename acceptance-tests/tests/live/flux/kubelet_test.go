package live

import (
	"bufio"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

const (
	readyToStart = string(corev1.PodReadyToStartContainers)
	kubeletPort  = "10250"
)

// serveLog answers a request for /containerLogs/NAMESPACE/POD/CONTAINER. Only `fdb-status` logs something.
func (c *cluster) serveLog(tunnel net.Conn) {
	fmt.Fprint(tunnel, "HTTP/1.1 200 OK\r\n\r\n")
	secure := tls.Server(tunnel, authority.serverConfig("kubelet"))
	request, err := http.ReadRequest(bufio.NewReader(secure))
	if err != nil {
		return
	}
	log := ""
	if path := strings.Split(request.URL.Path, "/"); len(path) == 5 && strings.HasPrefix(path[3], "fdb-status-") && path[4] == "foundationdb" {
		log = c.databaseStatus()
	}
	fmt.Fprintf(secure, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s", len(log), log)
}

// preparePod lets KWOK start a scheduled pod if everything exists that a kubelet would mount or read for it.
func (c *cluster) preparePod(pod object) error {
	if c.get("Node", "", pod.text("spec", "nodeName")).text("metadata", "labels", playedByKWOK) == "" || pod.is(readyToStart) {
		return nil
	}
	if err := errors.Join(c.checkReferences(pod), c.generateGatewayCertificates(pod)); err != nil {
		return err
	}
	// A strategic merge patch keeps the other conditions.
	patch := encode(object{"status": object{"conditions": []object{{"type": readyToStart, "status": "True"}}}})
	_, err := must(c.resource(pod)).Patch(c.ctx, pod.name(), types.StrategicMergePatchType, patch, metav1.PatchOptions{}, "status")
	return err
}

func (c *cluster) checkReferences(pod object) error {
	var problems []error
	require := func(kind string, reference object, nameField string) {
		if reference == nil || reference["optional"] == true {
			return
		}
		var keys []string
		for _, item := range append(reference.list("items"), reference) {
			if item["key"] != nil {
				keys = append(keys, item.text("key"))
			}
		}
		problems = append(problems, c.needKeys(kind, pod.namespace(), reference.text(nameField), keys...))
	}
	for _, volume := range pod.list("spec", "volumes") {
		require("Secret", volume.at("secret"), "secretName")
		require("ConfigMap", volume.at("configMap"), "name")
		for _, source := range volume.list("projected", "sources") {
			require("Secret", source.at("secret"), "name")
			require("ConfigMap", source.at("configMap"), "name")
		}
	}
	for _, container := range slices.Concat(pod.list("spec", "initContainers"), pod.list("spec", "containers")) {
		for _, source := range container.list("envFrom") {
			require("Secret", source.at("secretRef"), "name")
			require("ConfigMap", source.at("configMapRef"), "name")
		}
		for _, variable := range container.list("env") {
			require("Secret", variable.at("valueFrom", "secretKeyRef"), "name")
			require("ConfigMap", variable.at("valueFrom", "configMapKeyRef"), "name")
		}
	}
	return errors.Join(problems...)
}

// unknownKeys marks a Secret whose keys the tree does not name. It counts as having every key.
const unknownKeys = "flux-live.inferadb.com/unknown-keys"

// needKeys returns an error unless a Secret or a ConfigMap exists and has the keys.
func (c *cluster) needKeys(kind, namespace, name string, keys ...string) error {
	o := c.get(kind, namespace, name)
	if o == nil {
		return c.need(kind, namespace, name)
	}
	for _, key := range keys {
		if o.get("data", key) == nil && o.get("binaryData", key) == nil && o.annotation(unknownKeys) == "" {
			return fmt.Errorf("%s has no key %s", o.id(), key)
		}
	}
	return nil
}

func newSecret(namespace, name string, keys ...string) object {
	data := object{}
	for _, key := range keys {
		data[key] = []byte("stand-in")
	}
	return newObject("v1", "Secret", namespace, name, object{"data": data})
}

// provision creates a volume for a claim once the scheduler has chosen a node, if the provisioner of its class runs.
func (c *cluster) provision(claim object) error {
	provisioner := claim.annotation("volume.kubernetes.io/storage-provisioner")
	node := c.get("Node", "", claim.annotation("volume.kubernetes.io/selected-node"))
	if claim.text("spec", "volumeName") != "" {
		return nil
	}
	class := c.get("StorageClass.storage.k8s.io", "", claim.text("spec", "storageClassName"))
	if class == nil {
		return fmt.Errorf("the StorageClass %q does not exist", claim.text("spec", "storageClassName"))
	}
	if provisioner == "" || node == nil {
		return nil
	}
	var err error
	uid := claim.text("metadata", "uid")
	topology, driver := zoneLabel, object{"csi": object{"driver": "stand-in.inferadb.com", "volumeHandle": uid}}
	switch {
	case c.hasPods:
		driver, err = object{"local": object{"path": volumePath(claim)}}, os.MkdirAll(volumePath(claim), 0o755)
	case c.cloud() == "docker":
		topology, err = hostnameLabel, c.needOperator("local-path-provisioner")
	case provisioner == "ebs.csi.aws.com":
		err = c.needOperator("aws-ebs-csi-driver")
	default:
		err = errors.Join(c.need("CSIDriver.storage.k8s.io", "", provisioner), c.need("Deployment.apps", "kube-system", "csi-controller", "Available"))
	}
	if err != nil {
		return err
	}
	c.note("volume provisioners", "create a volume in the zone or on the node of its first pod")
	term := object{"key": topology, "operator": "In", "values": []string{node.text("metadata", "labels", topology)}}
	return c.create(nil, newObject("v1", "PersistentVolume", "", "pvc-"+uid, object{"spec": merged(driver, object{
		"claimRef":                      object{"namespace": claim.namespace(), "name": claim.name(), "uid": uid},
		"capacity":                      claim.at("spec", "resources", "requests"),
		"accessModes":                   claim.get("spec", "accessModes"),
		"storageClassName":              class.name(),
		"persistentVolumeReclaimPolicy": class["reclaimPolicy"],
		"nodeAffinity":                  object{"required": object{"nodeSelectorTerms": []object{{"matchExpressions": []object{term}}}}},
	})}))
}

// isolate.sh keeps this folder in memory.
const volumesFolder = "/var/lib/volumes"

// volumePath returns the folder that has the data of a real pod.
func volumePath(claim object) string {
	return volumesFolder + "/" + claim.text("metadata", "uid")
}
