package kyverno

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// table returns the rows of the table in docs/reference/supply-chain.md whose first column has this heading. Each maps headings to cells.
func table(t *testing.T, heading string) (rows []map[string]string) {
	cells := func(line string) []string {
		return strings.Split(strings.Trim(strings.ReplaceAll(line, "`", ""), "| "), " | ")
	}
	for block := range strings.SplitSeq(read(t, repository, "docs/reference/supply-chain.md"), "\n\n") {
		if lines := strings.Split(strings.TrimSpace(block), "\n"); strings.HasPrefix(lines[0], "| "+heading+" |") {
			for _, line := range lines[2:] {
				row := map[string]string{}
				for index, cell := range cells(line) {
					row[cells(lines[0])[index]] = cell
				}
				rows = append(rows, row)
			}
		}
	}
	require.NotEmpty(t, rows, "no table with the heading %q", heading)
	return rows
}

// documented returns the first column of a table.
func documented(t *testing.T, heading string) (column []string) {
	for _, row := range table(t, heading) {
		column = append(column, row[heading])
	}
	return column
}

func action(policy object) string {
	actions, _, _ := unstructured.NestedStringSlice(policy.Object, "spec", "validationActions")
	return strings.Join(actions, ", ")
}

func TestDocumentedPoliciesAreThoseOfEachCluster(t *testing.T) {
	for _, c := range clusters(t) {
		var expected, actual [][]string
		for _, row := range table(t, "policy") {
			expected = append(expected, []string{row["policy"], row["kind"], row[c.environment(t)]})
		}
		for _, policy := range c.policies() {
			actual = append(actual, []string{policy.GetName(), policy.GetKind(), action(policy)})
			// A policy that only reports must not stop pods while Kyverno is down, and one that refuses must not be bypassed then.
			assert.Equal(t, map[string]string{"Audit": "Ignore", "Deny": "Fail"}[action(policy)], text(policy.Object, "spec", "failurePolicy"))
			selector := items(policy.Object, "spec", "matchConstraints", "namespaceSelector", "matchExpressions")
			assert.ElementsMatch(t, documented(t, "namespace"), selector[0]["values"], "%s: %s", c.Name, policy.GetName())
		}
		assert.ElementsMatch(t, expected, actual, c.Name)
	}
}

func TestDocumentedExemptionsAreThoseOfThePolicy(t *testing.T) {
	policy := named(t, environments(t)["production"].policies(), "restricted-capabilities")
	variables := items(policy.Object, "spec", "variables")
	list := variables[slices.IndexFunc(variables, func(variable map[string]any) bool { return variable["name"] == "exempt" })]
	assert.ElementsMatch(t, documented(t, "service account"), regexp.MustCompile(`[\w-]+/[\w-]+`).FindAllString(text(list, "expression"), -1))
}

func TestKyvernoSurvivesTheLossOfANodeInStagingAndProduction(t *testing.T) {
	for environment, c := range environments(t) {
		if environment != "dev" && environment != "trial" {
			controller := named(t, c.objects("Deployment"), "kyverno-admission-controller")
			budget := named(t, c.objects("PodDisruptionBudget"), "kyverno-admission-controller")
			assert.EqualValues(t, 3, controller.Object["spec"].(map[string]any)["replicas"], environment)
			assert.EqualValues(t, 2, budget.Object["spec"].(map[string]any)["minAvailable"], environment)
		}
	}
}

func TestVersionsAreThoseThatClustersAndTheWorkflowUse(t *testing.T) {
	versions := parse(t, read(t, repository, "versions.yaml"))[0].Object
	module := read(t, "go.mod")
	assert.Contains(t, module, "github.com/kyverno/kyverno "+text(versions, "kyverno", "preferred")+"\n")
	for _, c := range clusters(t) {
		controller := named(t, c.objects("Deployment"), "kyverno-admission-controller")
		image := text(items(controller.Object, "spec", "template", "spec", "containers")[0], "image")
		assert.Equal(t, "kyverno:"+text(versions, "kyverno", "preferred"), filepath.Base(image), c.Name)
	}
	for name, entry := range map[string]string{"kyverno": "kyverno_chart", "trivy-operator": "trivy_operator"} {
		source := named(t, environments(t)["production"].objects("OCIRepository"), name).Object
		assert.Equal(t, text(versions, entry, "chart"), text(source, "spec", "url"))
		assert.Equal(t, text(versions, entry, "preferred"), text(source, "spec", "ref", "tag"))
	}
	cosign := text(versions, "cosign", "preferred")
	if cosign == "v3.1.2" { // go.mod excludes it
		cosign = "v3.1.1"
	}
	assert.Contains(t, module, "\tgithub.com/sigstore/cosign/v3 "+cosign+"\n")
	assert.Contains(t, read(t, repository, workflowFile), "cosign-release: "+text(versions, "cosign", "preferred")+"\n")
}
