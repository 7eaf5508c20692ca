package live

import (
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// The network between the regions of TestRegions. Each region has its own network namespace, with one link to a bridge in that of the test.
const (
	internetBridge = "internet"
	internetHost   = "198.51.100.1" // the Git server, the release's registry and the pager
	publicBucket   = "198.51.100.8"
	publicAddress  = "198.51.100.9" // it leads to the region that the DNS record names
	tailnetAddress = "198.51.100.10"
	uplink         = "uplink"
)

// run runs a program of this machine. The arguments have no spaces.
func run(line string) {
	words := strings.Fields(line)
	if output, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
		panic(line + ": " + string(output))
	}
}

// startInternet creates the bridge, and a file with which a region finds its network namespace.
func startInternet(namespaceFile string) {
	run("ip link add " + internetBridge + " up type bridge")
	for _, address := range []string{internetHost, publicBucket, publicAddress, tailnetAddress} {
		run("ip address add " + address + "/24 dev " + internetBridge)
	}
	run("mount --bind /proc/self/ns/net " + write(namespaceFile, nil))
}

// joinInternet gives the caller's network a public address, behind which its pods hide. No route leads to another region's pods.
func joinInternet(namespaceFile, link, address string) {
	run("ip link add " + uplink + " up type veth peer name " + link + " netns " + namespaceFile)
	run("ip address add " + address + "/24 dev " + uplink)
	run("iptables --table nat --append POSTROUTING --out-interface " + uplink + " --jump MASQUERADE")
	check(os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0))
	run("nsenter --net=" + namespaceFile + " ip link set " + link + " up master " + internetBridge)
}

// forward passes each connection on to the address that `target` returns then.
func forward(t *testing.T, address string, target func() string) {
	listener := must(net.Listen("tcp", address))
	t.Cleanup(func() { listener.Close() })
	pass := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		to.Close()
	}
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			go func() {
				server, err := net.DialTimeout("tcp", target(), time.Minute)
				if err != nil {
					client.Close()
					return
				}
				go pass(server, client)
				pass(client, server)
			}()
		}
	}()
}

// samePortOn returns a target for forward.
func samePortOn(host, address string) func() string {
	_, port, _ := net.SplitHostPort(address)
	return func() string { return net.JoinHostPort(host, port) }
}
