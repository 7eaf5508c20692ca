package observability

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// The tests do not have these programs, or they are part of the shell.
var notChecked = []string{"admin", "age", "agent", "aws", "cd", "cmctl", "dr", "export", "flux", "git", "grep", "jq", "kustomize", "openssl", "perl", "read", "sed", "talosctl"}

// commands returns the words of each command in a page's console blocks, without variables and functions.
func commands(page string) (all [][]string) {
	page = regexp.MustCompile(`\\\n`).ReplaceAllString(strings.ReplaceAll(page, "|\n", "| "), "")
	// A quoted argument can have several lines.
	for _, line := range captures(`(?m)^ *\$ ((?:"[^"\n]*"|'[^']*'|.)+)`, page) {
		line = regexp.MustCompile(`^\w+\(\) \{ (.+); \}$|^\w+=\$\((.+)\)$`).ReplaceAllString(line, "$1$2")
		var words []string
		for _, word := range captures(`((?:'[^']*'|"[^"]*"|\S)+)`, line+" |") {
			if word == "|" && words != nil {
				all, words = append(all, words), nil
			} else if word != "|" && (words != nil || !strings.Contains(word, "=")) {
				words = append(words, strings.Trim(word, `'"`))
			}
		}
	}
	return all
}

// checkCommand runs queries, and lets the other programs parse their arguments.
func checkCommand(words []string, server string) (err error) {
	if end := slices.Index(words, "--"); end >= 0 {
		words = words[:end]
	}
	withHelp := append(slices.Clone(words[1:]), "--help")
	switch {
	case words[0] == "flux" && words[1] == "inferadb":
		_, err = run(os.Getenv("FLUX_INFERADB_CLI"), withHelp[1:]...)
	case words[0] == "kubectl" || words[0] == "amtool":
		_, err = run(program(words[0]), withHelp...)
	case words[0] == "promtool":
		k := checker{cluster: clusters()[active], rules: clusters()[active].rules()}
		if k.query(words[4]); k.problems != nil {
			return errors.New(k.problems[0])
		}
		_, err = run(program("promtool"), words[1], words[2], server, words[4])
	case words[0] == "terraform":
		_, err = run("terraform", withHelp...)
	case words[0] == "make":
		if !strings.Contains(read(repository, "Makefile"), "\n"+words[1]+":") {
			err = errors.New("no such target")
		}
	case !slices.Contains(notChecked, words[0]):
		err = errors.New("unknown program")
	}
	return err
}

func TestCommandsOfRunbooks(t *testing.T) {
	server, counts := startPrometheus(t, t.TempDir(), object{}), map[string]int{}
	for _, page := range append(must(filepath.Glob(repository+"/docs/runbooks/*.md")), repository+"/docs/operate/observability.md") {
		for _, words := range commands(read(page)) {
			assert.NoError(t, checkCommand(words, server), "%s: %s", page, words)
			counts[captures(`^(flux inferadb|\S+)`, strings.Join(words, " "))[0]]++
		}
	}
	t.Log(counts)
	assert.NotZero(t, counts["flux inferadb"])
	for _, wrong := range []string{"flux inferadb repair", "flux inferadb status --all", "kubectl logs --last", "promtool query instant URL fdb_health"} {
		assert.Error(t, checkCommand(strings.Fields(wrong), server), wrong)
	}
}
