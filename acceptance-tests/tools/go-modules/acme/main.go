// This program runs cert-manager's controllers, or the pod of an HTTP challenge. Its Go module has both, but not the programs that
// start them.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"log"
	"net"
	"os"
	"time"

	"github.com/cert-manager/cert-manager/pkg/apis/config/controller/v1alpha1"
	"github.com/cert-manager/cert-manager/pkg/controller"
	_ "github.com/cert-manager/cert-manager/pkg/controller/acmechallenges"
	_ "github.com/cert-manager/cert-manager/pkg/controller/acmeorders"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/acme"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/approver"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/ca"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/selfsigned"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/issuing"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/keymanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/readiness"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/requestmanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/revisionmanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/trigger"
	_ "github.com/cert-manager/cert-manager/pkg/controller/clusterissuers"
	_ "github.com/cert-manager/cert-manager/pkg/controller/issuers"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/acme"
	"github.com/cert-manager/cert-manager/pkg/issuer/acme/http/solver"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/ca"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/selfsigned"
	"github.com/cert-manager/cert-manager/pkg/logs"
)

func main() {
	kubeconfig := flag.String("kubeconfig", "", "path of the kubeconfig")
	nameserver := flag.String("nameserver", "", "address of the resolver, instead of that in /etc/resolv.conf")
	configPath := flag.String("config", "", "path of the ControllerConfiguration")
	recursiveOnly := flag.Bool("dns01-recursive-nameservers-only", false, "check DNS challenges at the resolver")
	var challenge solver.HTTP01Solver
	flag.IntVar(&challenge.ListenPort, "listen-port", 0, "port on which to answer an HTTP challenge")
	flag.StringVar(&challenge.Domain, "domain", "", "its domain")
	flag.StringVar(&challenge.Token, "token", "", "its token")
	flag.StringVar(&challenge.Key, "key", "", "its key")
	flag.Parse()
	if challenge.ListenPort != 0 {
		log.Fatal(challenge.Listen(logs.Log))
	}

	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, *nameserver)
	}}
	var config v1alpha1.ControllerConfiguration
	decoder := json.NewDecoder(must(os.Open(*configPath)))
	decoder.DisallowUnknownFields()
	must(0, decoder.Decode(&config))
	isSet := func(option *bool) bool { return option != nil && *option }

	ctx := context.Background()
	factory := must(controller.NewContextFactory(ctx, controller.ContextOptions{
		Kubeconfig:    *kubeconfig,
		ConfigOptions: controller.ConfigOptions{EnableGatewayAPI: isSet(config.GatewayAPIConfig.Enabled)},
		IssuerOptions: controller.IssuerOptions{ClusterResourceNamespace: "cert-manager"},
		ACMEOptions: controller.ACMEOptions{
			DNS01Nameservers:             []string{*nameserver},
			DNS01CheckAuthoritative:      !*recursiveOnly && !isSet(config.ACMEDNS01Config.RecursiveNameserversOnly),
			DNS01CheckRetryPeriod:        time.Second,
			HTTP01SolverImage:            "quay.io/jetstack/cert-manager-acmesolver:local",
			ACMEHTTP01SolverRunAsNonRoot: true,
		},
		SchedulerOptions: controller.SchedulerOptions{MaxConcurrentChallenges: 60},
		CertificateOptions: controller.CertificateOptions{
			CertificateRequestMinimumBackoffDuration: time.Hour,
			CertificateRequestMaximumBackoffDuration: 32 * time.Hour,
		},
	}))
	stopped := make(chan error)
	for _, construct := range controller.Known() {
		one := must(construct(factory))
		go func() { stopped <- one.Run(5, ctx) }()
	}
	shared := must(factory.Build())
	shared.SharedInformerFactory.Start(ctx.Done())
	shared.KubeSharedInformerFactory.Start(ctx.Done())
	shared.HTTP01ResourceMetadataInformersFactory.Start(ctx.Done())
	if shared.GatewaySolverEnabled {
		shared.GWShared.Start(ctx.Done())
	}
	log.Fatal(<-stopped)
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
