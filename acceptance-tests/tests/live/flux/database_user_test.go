package live

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// user runs the plugin in a deployment's repository. The program fake-provider plays the provider and the cloud.
type user struct {
	root, home string
}

func (c *cluster) newUser(root string) user {
	u := user{root, c.dir}
	account := object{"id": digitalOceanTeam, "has_bucket": true, "quotas": []any{}, "missing_machine_types": []any{}, "resources": []any{}}
	write(u.cloudFile("account"), encode(account))
	check(os.Symlink(filepath.Join(filepath.Dir(*standInProgram), "fake-provider"), u.cloudFile("run")))
	check(os.MkdirAll(c.path("bin"), 0o700))
	check(os.Symlink(testdata("terraform"), c.path("bin", "terraform")))
	return u
}

func (u user) cloudFile(name string) string { return filepath.Join(u.home, "cloud", name) }

// addRegion gives the user a region's credentials, and the CA of its public certificates.
func (u user) addRegion(region, kubeconfig, ingress string, authority []byte) {
	write(u.cloudFile(databaseEnvironment+"-"+region+".kubeconfig"), []byte(read(kubeconfig)))
	write(u.cloudFile(region+".ingress"), encode(ingress))
	others, _ := os.ReadFile(u.cloudFile("ca.crt"))
	write(u.cloudFile("ca.crt"), append(others, authority...))
}

// dnsRecord returns the address that `failover` has given the public name, if it has.
func (u user) dnsRecord() string {
	record, _ := os.ReadFile(u.cloudFile("record"))
	_, address, _ := strings.Cut(string(record), " notes ")
	return strings.TrimSpace(address)
}

func (u user) variables() []string {
	return []string{
		"INFERADB_PROVIDER=" + u.cloudFile("run"), "SOPS_AGE_KEY_FILE=" + filepath.Join(u.home, "person.age"),
		"PATH=" + filepath.Join(u.home, "bin") + ":" + filepath.Join(*build, "bin") + ":" + os.Getenv("PATH"),
		"XDG_CONFIG_HOME=" + u.home, "XDG_STATE_HOME=" + u.home, "DIGITALOCEAN_TOKEN=test", "SPACES_ACCESS_KEY_ID=test", "SPACES_SECRET_ACCESS_KEY=test",
		"INFERADB_ENCRYPTION_KEY=" + strings.Repeat("0123456789abcdef", 4),
		"GIT_AUTHOR_NAME=test", "GIT_AUTHOR_EMAIL=test@example.com", "GIT_COMMITTER_NAME=test", "GIT_COMMITTER_EMAIL=test@example.com",
	}
}

func (u user) program(output io.Writer, name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.Env = u.root, output, output, append(os.Environ(), u.variables()...)
	return cmd
}

// plugin returns a command whose smoke test goes to the address `gateway`.
func (u user) plugin(output io.Writer, gateway string, args ...string) *exec.Cmd {
	fmt.Println("$ flux inferadb", strings.Join(args, " "))
	switch args[0] {
	case "apply", "failover", "restore", "secrets":
		args = append(args, "--connect-to", gateway, "--ca-file", u.cloudFile("ca.crt"))
	}
	return u.program(output, *plugin, args...)
}

// run runs the plugin in an up-to-date checkout.
func (u user) run(gateway string, args ...string) error {
	check(u.program(os.Stdout, "git", "pull", "--quiet", "origin", "main").Run())
	if err := u.plugin(os.Stdout, gateway, args...).Run(); err != nil {
		return fmt.Errorf("flux inferadb %v: %w", args, err)
	}
	return nil
}
