package kyverno

import (
	"os"
	"os/exec"
	"path"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	workflowFile = ".github/workflows/sign-image.yaml"
	workflow     = "https://github.com/inferadb/deploy/" + workflowFile + "@refs/heads/main"
	github       = "https://token.actions.githubusercontent.com"
)

// publish pushes the image that a variable in testdata/image-signatures/pods.yaml stands for, and returns its reference.
func publish(t *testing.T, s *services, variable string) string {
	image := s.push(t, "ghcr.io/inferadb/engine")
	signer := signer{issuer: github, subject: workflow, repository: "inferadb/engine", digest: image.DigestStr()}
	authority := s.sigstore
	switch variable {
	case "SIGNED":
	case "UNSIGNED":
		return image.String()
	case "OTHER_WORKFLOW":
		signer.subject = "https://github.com/inferadb/engine/.github/workflows/build.yaml@refs/heads/main"
	case "OTHER_BRANCH":
		signer.subject += "-copy"
	case "OTHER_ISSUER":
		signer.issuer = "https://issuer.example.com"
	case "OTHER_AUTHORITY":
		authority = newSigstore()
	case "OTHER_IMAGE":
		signer.digest = s.push(t, "ghcr.io/inferadb/engine").DigestStr()
	case "FOREIGN_CALLER":
		signer.repository = "someone/engine"
	case "SIBLING_CALLER":
		signer.repository = "inferadb/dashboard"
	default:
		t.Fatalf("unknown variable %s", variable)
	}
	s.attach(t, image, authority.sign(t, signer))
	// As Kyverno's mutating webhook writes it.
	return "ghcr.io/inferadb/engine:v1.0.0@" + image.DigestStr()
}

// A fixture that fails could do so for any reason, such as an unreachable registry.
func TestSignaturesAreRefusedForTheRightReason(t *testing.T) {
	t.Parallel()
	s := startServices(t)
	policy := s.trustedBy(*named(t, environments(t)["production"].policies(), "image-signatures"))
	pods := parse(t, os.Expand(read(t, "testdata/image-signatures/pods.yaml"), func(name string) string { return publish(t, s, name) }))
	results := apply(t, []object{policy}, pods, s.variables...)
	require.Len(t, results, len(pods))
	for _, result := range results {
		pod := named(t, pods, result.Resources[0].Name)
		if message, refused := pod.GetAnnotations()["message"]; refused {
			assert.Contains(t, result.Message, message, pod.GetName())
		} else {
			assert.Equal(t, "pass", result.Result, "%s: %s", pod.GetName(), result.Message)
		}
	}
}

func workflowSteps(t *testing.T) []map[string]any {
	return items(parse(t, read(t, repository, workflowFile))[0].Object, "jobs", "sign", "steps")
}

// The workflow only signs for repositories of its own owner.
var workflowOwner = strings.Split(workflow, "/")[3]

// runWorkflow runs the shell steps of the workflow with a cosign that prints its arguments.
func runWorkflow(t *testing.T, variables ...string) (string, error) {
	script := `cosign() { echo "cosign $*"; }` + "\n"
	for _, step := range workflowSteps(t) {
		script += text(step, "run") + "\n"
	}
	command := exec.Command("bash", "-e", "-c", script)
	command.Env = append([]string{"GITHUB_REPOSITORY=" + workflowOwner + "/engine", "GITHUB_EVENT_NAME=push", "GITHUB_REF=refs/heads/main",
		"DIGEST=" + digest, "WORKFLOW=" + strings.TrimPrefix(workflow, "https://github.com/")}, variables...)
	output, err := command.CombinedOutput()
	return string(output), err
}

var digest = "sha256:" + strings.Repeat("a", 64)

func TestWorkflowSignsForTheRepositoriesOfOurImages(t *testing.T) {
	names := map[string]bool{}
	for _, c := range clusters(t) {
		for _, pod := range podsOf(t, c) {
			for _, container := range append(items(pod.Object, "spec", "containers"), items(pod.Object, "spec", "initContainers")...) {
				if image := text(container, "image"); strings.HasPrefix(image, "ghcr.io/inferadb/") {
					names[strings.Split(strings.TrimPrefix(image, "ghcr.io/"), ":")[0]] = true
				}
			}
		}
	}
	// The policy exempts the database's agent, whose image is not signed.
	delete(names, "inferadb/deploy/fdb-agent")
	require.NotEmpty(t, names)
	for image := range names {
		caller := workflowOwner + "/" + path.Base(image)
		name := strings.ToLower(caller)
		for _, ref := range []string{"refs/heads/main", "refs/tags/v1.0.0"} {
			output, err := runWorkflow(t, "GITHUB_REPOSITORY="+caller, "GITHUB_REF="+ref)
			require.NoError(t, err, output)
			assert.Contains(t, output, "cosign sign --yes --annotations repository="+name+" ghcr.io/"+name+"@"+digest+"\n")
			assert.Contains(t, output, "--certificate-oidc-issuer "+github+" --certificate-identity "+workflow+"\n")
		}
	}
}

func TestWorkflowOfAnotherOwnerSignsTheirImages(t *testing.T) {
	own := "Acme/platform/" + workflowFile + "@refs/heads/main"
	output, err := runWorkflow(t, "GITHUB_REPOSITORY=Acme/engine", "WORKFLOW="+own)
	require.NoError(t, err, output)
	assert.Contains(t, output, "repository=acme/engine ghcr.io/acme/engine@"+digest+"\n")
	assert.Contains(t, output, "--certificate-identity https://github.com/"+own+"\n")
}

func TestWorkflowRefusesOtherCallers(t *testing.T) {
	for _, variable := range []string{
		"GITHUB_REPOSITORY=someone/engine", "GITHUB_REPOSITORY=not-" + workflowOwner + "/engine", "GITHUB_REPOSITORY=" + workflowOwner + "/engine-copy",
		"GITHUB_EVENT_NAME=pull_request_target", "GITHUB_REF=refs/heads/main-copy", "GITHUB_REF=refs/pull/1/merge", "DIGEST=latest",
		"WORKFLOW=", "WORKFLOW=someone/deploy/" + workflowFile + "@refs/heads/main",
	} {
		output, err := runWorkflow(t, variable)
		assert.Error(t, err, variable)
		assert.NotContains(t, output, "cosign", variable)
	}
}
