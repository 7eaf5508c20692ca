package kyverno

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// Runs `kyverno test` in a copy of testdata/POLICY, with the policy as each environment has it.
func TestFixtures(t *testing.T) {
	for environment, c := range environments(t) {
		require.NotEmpty(t, c.policies())
		for _, policy := range c.policies() {
			t.Run(environment+"/"+policy.GetName(), func(t *testing.T) {
				t.Parallel()
				fixtures := filepath.Join("testdata", policy.GetName())
				test := read(t, fixtures, "kyverno-test.yaml")
				pods := read(t, fixtures, "pods.yaml")
				var variables []string
				if policy.GetKind() == "ImageValidatingPolicy" {
					services := startServices(t)
					variables = services.variables
					pods = os.Expand(pods, func(name string) string { return publish(t, services, name) })
					policy = services.trustedBy(policy)
				}

				expected := map[string]int{}
				for _, result := range items(parse(t, test)[0].Object, "results") {
					expected[text(result, "result")] += len(result["resources"].([]any))
				}
				require.Positive(t, expected["pass"], "passing fixtures")
				require.Positive(t, expected["fail"], "failing fixtures")

				directory := t.TempDir()
				write(t, filepath.Join(directory, "kyverno-test.yaml"), parse(t, test)...)
				write(t, filepath.Join(directory, "pods.yaml"), parse(t, pods)...)
				write(t, filepath.Join(directory, "policy.yaml"), policy)
				write(t, filepath.Join(directory, "values.yaml"), namespaceLabels(parse(t, pods)))
				stdout, stderr, err := kyverno(directory, variables, "test", ".", "--remove-color", "--detailed-results")
				require.NoError(t, err, "%s\n%s", stdout, stderr)
				// The CLI counts a pod that the policy does not match as a success, whatever the fixture expects.
				require.NotContains(t, stdout, "Excluded")
				require.Contains(t, stdout, fmt.Sprintf("Test Summary: %d tests passed", len(parse(t, pods))))
			})
		}
	}
}
