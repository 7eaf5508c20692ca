package observability

import (
	"slices"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/stretchr/testify/assert"
)

// The clusters of this repository have no apps, and their APP_NAMES only matches this text.
const anApp = "no apps"

// An app can export or record a series with any name and any label but `namespace`. forgeable returns whether the result of an
// expression can have such a series, and collects each place in which that series would change the result for another namespace.
func forgeable(node parser.Node, leaks *[]string) bool {
	keepsApart := func(names []string, areListed bool) bool { return slices.Contains(names, "namespace") == areListed }
	leak := func(isLeak bool) {
		if isLeak {
			*leaks = append(*leaks, node.String())
		}
	}
	switch n := node.(type) {
	case *parser.VectorSelector:
		return !slices.ContainsFunc(n.LabelMatchers, func(m *labels.Matcher) bool { return m.Name == "namespace" && !m.Matches(anApp) })
	case *parser.AggregateExpr:
		input, isApart := forgeable(n.Expr, leaks), keepsApart(n.Grouping, !n.Without)
		leak(input && !isApart)
		return input && isApart
	case *parser.BinaryExpr:
		left, right, matching := forgeable(n.LHS, leaks), forgeable(n.RHS, leaks), n.VectorMatching
		if matching == nil {
			return left || right
		}
		if keepsApart(matching.MatchingLabels, matching.On) {
			return left && (right || n.Op == parser.LUNLESS) || n.Op == parser.LOR && (left || right)
		}
		if matching.Card == parser.CardOneToMany {
			left, right = right, left
		}
		leak(right || left && (matching.Card == parser.CardOneToOne || n.Op == parser.LOR))
		return left
	}
	input := false
	for _, child := range parser.Children(node) {
		input = forgeable(child, leaks) || input
	}
	if call, isCall := node.(*parser.Call); isCall {
		leak(input && slices.Contains([]string{"absent", "absent_over_time", "scalar"}, call.Func.Name))
	}
	return input
}

func leaksOf(query string) (leaks []string) {
	forgeable(must(promQL.ParseExpr(query)), &leaks)
	return leaks
}

func TestNoAppChangesTheAlertsOfOthers(t *testing.T) {
	for name, c := range clusters() {
		for _, r := range c.rules() {
			assert.Empty(t, leaksOf(r.Expr), `%s: add namespace!~"${APP_NAMES}" to the selectors of %s%s`, name, r.Alert, r.Record)
		}
	}
	for _, query := range []string{`max(a) == 0`, `absent(a)`, `a{namespace="b"} unless on (pod) b`, `a / on (pod) b{namespace="b"}`} {
		assert.NotEmpty(t, leaksOf(query), query)
	}
}
