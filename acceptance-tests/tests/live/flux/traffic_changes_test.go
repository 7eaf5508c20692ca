package live

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"io"
	"net/url"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

func (s scenario) kubectl(input object, args ...string) string {
	s.Helper()
	output, err := s.tryKubectl(input, args...)
	if err != nil {
		s.Fatal(err)
	}
	return output
}

func (s scenario) tryKubectl(input object, args ...string) (string, error) {
	cmd := exec.Command(filepath.Join(*build, "bin/kubectl"), append([]string{"--kubeconfig", s.kubeconfig}, args...)...)
	cmd.Stdin = bytes.NewReader(encode(input))
	output, err := cmd.CombinedOutput()
	return string(output), expect(err == nil, "kubectl %v: %v: %s", args, err, output)
}

// create adds an object until the scenario ends.
func (s scenario) create(o object) {
	s.kubectl(o, "create", "--filename=-")
	s.Cleanup(func() { s.kubectl(o, "delete", "--filename=-") })
}

// set sends a merge patch now, and another when the scenario ends.
func (s scenario) set(o, patch, undo object) {
	check(s.cluster.patch(o, patch))
	s.Cleanup(func() { check(s.cluster.patch(o, undo)) })
}

// switchTo changes the behavior of the running pod of a service, such as `engine-primary`.
func (s scenario) switchTo(service, behavior string) {
	var running object
	s.eventually(service+" has a pod", func() error {
		for _, pod := range s.cluster.list("Pod") {
			if pod.text("metadata", "labels", "app.kubernetes.io/name") == "inferadb-"+service && pod.is("Ready") && !pod.deleted() {
				running = pod
			}
		}
		return expect(running != nil, "none is ready")
	})
	s.kubectl(nil, "--namespace=inferadb", "exec", running.name(), "--", "stand-in", "switch", behavior)
}

func jsonPatch(kind, name string, operations ...string) object {
	return object{"target": object{"kind": kind, "name": name}, "patch": "- " + strings.Join(operations, "\n- ")}
}

// change lets one Kustomization apply a patch until the scenario ends. A commit would wait for all the others.
func (s scenario) change(layer string, patch object) {
	kustomization := s.cluster.fetch(entry{kustomizationKind, fluxNamespace, layer})
	before := kustomization.list("spec", "patches")
	s.set(kustomization, object{"spec": object{"patches": append(slices.Clone(before), patch)}}, object{"spec": object{"patches": before}})
}

func (s scenario) source(name string) object {
	return s.cluster.get("OCIRepository."+sourceGroup, fluxNamespace, name)
}

// commit publishes a new revision of the tree, which adds components and patches to the manifests of InferaDB or of the shop.
func (s scenario) commit(components []string, patches ...object) (revert func()) {
	source := s.source(fluxNamespace)
	address := must(url.Parse(source.text("spec", "url")))
	tag := must(name.ParseReference(cmp.Or(s.registry, address.Host) + address.Path + ":" + source.text("spec", "ref", "tag")))
	publish := func(artifact v1.Image) {
		check(remote.Write(tag, artifact))
		s.reconcile(source)
	}
	before := must(remote.Image(tag))
	publish(fluxArtifact(edited(before, s.manifests+"/kustomization.yaml", func(kustomization object) {
		kustomization["components"] = append(kustomization.texts("components"), components...)
		kustomization["patches"] = append(kustomization.list("patches"), patches...)
	})))
	return func() { publish(before) }
}

// edited returns the archive of an artifact, with one manifest changed.
func edited(artifact v1.Image, file string, edit func(object)) []byte {
	layer := must(must(artifact.Layers())[0].Uncompressed())
	defer layer.Close()
	var result bytes.Buffer
	compressor := gzip.NewWriter(&result)
	input, output := tar.NewReader(layer), tar.NewWriter(compressor)
	for header, err := input.Next(); err != io.EOF; header, err = input.Next() {
		check(err)
		content := must(io.ReadAll(input))
		if path.Clean(header.Name) == file {
			manifest := parse(string(content))[0]
			edit(manifest)
			content = encode(manifest)
			header.Size = int64(len(content))
		}
		check(output.WriteHeader(header))
		must(output.Write(content))
	}
	check(cmp.Or(output.Close(), compressor.Close()))
	return result.Bytes()
}

// reconcile is `flux reconcile`, and accepts a failure.
func (s scenario) reconcile(o object) {
	request := s.cluster.requestReconciliation(o)
	s.eventually(o.id()+" is reconciled", func() error {
		status := s.cluster.get(kindOf(o), o.namespace(), o.name()).at("status")
		return expect(status.text("lastHandledReconcileAt") == request, "%v", status["conditions"])
	})
}

// isApplied returns an error unless every Kustomization is ready at the latest revision.
func (s scenario) isApplied() (err error) {
	for _, k := range s.cluster.list(kustomizationKind) {
		isCurrent := k.number("status", "observedGeneration") == k.generation() &&
			k.text("status", "lastAppliedRevision") == s.source(k.text("spec", "sourceRef", "name")).text("status", "artifact", "revision")
		err = cmp.Or(err, expect(isCurrent && k.is("Ready"), "%s: %s", k.id(), k.condition("Ready").text("message")))
	}
	return err
}
