package live

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// supervise runs a program until its own standard input closes, so that the program also stops if the test is killed.
// It ignores signals to the process group, after which kube-apiserver would keep waiting for etcd.
const supervise = `trap "" HUP INT TERM; exec 3<&0; "$@" 3<&- & child=$!; { read -r _ <&3; kill -KILL "$child" 2>/dev/null; } >/dev/null 2>&1 & wait "$child"`

// command returns a program of .build/bin, or one with an absolute path, that ignores the user's settings and clusters.
func (c *cluster) command(ctx context.Context, name string, args ...string) *exec.Cmd {
	if !filepath.IsAbs(name) {
		name = filepath.Join(*build, "bin", name)
	}
	cmd := exec.CommandContext(ctx, "sh", append([]string{"-c", supervise, "sh", name}, args...)...)
	cmd.Dir = c.dir
	cmd.Env = []string{
		"PATH=" + filepath.Join(*build, "bin") + string(os.PathListSeparator) + os.Getenv("PATH"),
		"HOME=" + c.dir, "TMPDIR=" + c.dir, "KUBECONFIG=" + c.path("kubeconfig"),
		"HELM_PLUGINS=" + c.path("helm-plugins"),
		"PEBBLE_AUTHZREUSE=0",         // each renewal needs a challenge
		"GOGC=400", "GOMEMLIMIT=3GiB", // less CPU time for more memory
	}
	cmd.Cancel = must(cmd.StdinPipe()).Close
	return cmd
}

// run runs a program to its end, and returns its standard output.
func (c *cluster) run(name string, args ...string) ([]byte, error) {
	cmd := c.command(c.ctx, name, args...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	output, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %s", name, err, tail(stderr.String(), 8))
	}
	return output, nil
}

// serve runs a program until the test ends. The test fails if it exits earlier.
func (c *cluster) serve(name string, args ...string) {
	c.start(name, name, args...)
}

// start is like serve, for a program that the test stops or runs several times. The title is that of its log.
func (c *cluster) start(title, name string, args ...string) (stop func()) {
	log := must(os.OpenFile(c.log(title), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644))
	ctx, cancel := context.WithCancel(c.ctx)
	cmd := c.command(ctx, name, args...)
	cmd.Stdout, cmd.Stderr = log, log
	check(cmd.Start())
	ended := make(chan struct{})
	c.tasks.Go(func() {
		defer close(ended)
		defer log.Close()
		err := cmd.Wait()
		fmt.Fprintln(log, "CPU time:", cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime())
		if ctx.Err() == nil { // afterwards, the user of TestServe may have deleted the log
			c.stop(fmt.Errorf("%s exited (%v):\n%s", title, err, tail(read(log.Name()), 20)))
		}
	})
	return func() {
		cancel()
		<-ended
	}
}

// log returns the path of a program's log, which outlives the test.
func (c *cluster) log(name string) string {
	if *deployment != "" { // several tests serve a cluster with the same name at once
		return filepath.Join(*deployment, "../flux-live", c.name, name+".log")
	}
	return filepath.Join(*build, "flux-live", cmp.Or(*logs, c.name), name+".log")
}

// freeAddress returns an unused address on loopback. Its port is below the ephemeral range, in which the kernel can give a port to
// any connection before the program listens on it.
func freeAddress() string {
	for range 100 {
		if listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", 15_000+rand.IntN(15_000))); err == nil {
			defer listener.Close()
			return listener.Addr().String()
		}
	}
	panic("no port is free")
}

func tail(text string, count int) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return strings.Join(lines[max(0, len(lines)-count):], "\n")
}
