package live

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

var codeBlock = regexp.MustCompile("(?ms)^( *)```(\\w+)\n(.*?)^ *```$")

// guide follows pages of the documentation in a user's repository.
type guide struct {
	root      string
	variables []string
}

func (c *cluster) newGuide(root string) guide {
	check(os.MkdirAll(c.path("shims"), 0o700))
	check(os.Symlink(testdata("flux"), c.path("shims", "flux")))
	return guide{root, append(os.Environ(),
		"PATH="+c.path("shims")+":"+filepath.Join(*build, "bin")+":"+os.Getenv("PATH"), "PLUGIN="+*plugin,
		"KUBECONFIG="+c.path("kubeconfig"), "CLUSTER_KUBECONFIG="+c.path("kubeconfig"), "INFERADB_PROVIDER="+testdata("provider"),
		"SOPS_AGE_KEY_FILE="+c.path("person.age"), "DIGITALOCEAN_TOKEN=unused",
		"GIT_AUTHOR_NAME=test", "GIT_AUTHOR_EMAIL=test@example.com", "GIT_COMMITTER_NAME=test", "GIT_COMMITTER_EMAIL=test@example.com")}
}

// blocks returns the language and the text of each block of code below a heading.
func blocks(page, heading string) (found [][2]string) {
	_, section, _ := strings.Cut(read(*repository, "docs", page), "# "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n##")
	for _, match := range codeBlock.FindAllStringSubmatch(section, -1) {
		found = append(found, [2]string{match[2], strings.ReplaceAll("\n"+match[3], "\n"+match[1], "\n")[1:]})
	}
	return found
}

// follow runs commands, and writes files. A block that starts with `# in FILE` adds fields to the first object of that file.
func (g guide) follow(t *testing.T, blocks ...[2]string) {
	t.Helper()
	if len(blocks) == 0 {
		t.Fatal("the page has no such section")
	}
	for _, block := range blocks {
		first, rest, _ := strings.Cut(block[1], "\n")
		if file, isPart := strings.CutPrefix(first, "# in "); isPart {
			g.edit(file, parse(rest)[0])
		} else if block[0] == "yaml" {
			write(filepath.Join(g.root, strings.TrimPrefix(first, "# ")), []byte(rest))
		} else {
			g.run(t, strings.ReplaceAll("\n"+block[1], "\n$ ", "\n"))
		}
	}
}

func (g guide) edit(file string, fields object) {
	objects := parse(read(g.root, file))
	objects[0] = merged(objects[0], fields)
	var documents []string
	for _, o := range objects {
		documents = append(documents, string(must(yaml.Marshal(o))))
	}
	write(filepath.Join(g.root, file), []byte(strings.Join(documents, "---\n")))
}

func (g guide) run(t *testing.T, script string) {
	t.Helper()
	cmd := exec.Command("bash", "-euo", "pipefail", "-c", script)
	cmd.Dir, cmd.Env = g.root, g.variables
	output, err := cmd.CombinedOutput()
	t.Logf("%s\n%s", script, output)
	if err != nil {
		t.Fatal(err)
	}
}
