# Weekly pull requests with new versions of dependencies. renovate.json covers the charts and images in flux/.
version: 2
updates:
  - package-ecosystem: cargo
    directory: /
    schedule: { interval: weekly }
    cooldown: { default-days: 7 }
    groups:
      crates: { update-types: [minor, patch] }
    ignore: [{ dependency-name: idna_adapter }] # its minor version selects the Unicode library
  - package-ecosystem: gomod
    directories: [/acceptance-tests/tests/live/*, /acceptance-tests/oracles/*, /acceptance-tests/tools/go-modules/*]
    schedule: { interval: weekly }
    cooldown: { default-days: 7 }
    groups:
      tools: { update-types: [minor, patch] }
    ignore: # these contain charts, and follow Renovate's updates of versions.yaml
      - dependency-name: github.com/cert-manager/cert-manager
      - dependency-name: github.com/cilium/cilium
      - dependency-name: github.com/envoyproxy/gateway
      - dependency-name: github.com/fluxcd/flagger
      - dependency-name: github.com/kyverno/kyverno
      - dependency-name: github.com/rancher/local-path-provisioner
      - dependency-name: sigs.k8s.io/metrics-server # v0.9.0 is not approved for use here
      - dependency-name: tailscale.com
      # Not approved for use here.
      - dependency-name: github.com/sigstore/cosign/v3
        versions: [3.1.2, 3.1.3]
  - package-ecosystem: npm
    directory: /acceptance-tests/tests/load
    schedule: { interval: weekly }
    cooldown: { default-days: 7 }
  - package-ecosystem: pip
    directory: /acceptance-tests/simulators/sandbox-aws/moto
    schedule: { interval: weekly }
    cooldown: { default-days: 7 }
  - package-ecosystem: terraform
    directories: [/terraform/modules/*]
    ignore: [{ dependency-name: "*/inferadb" }] # scripts/set-release.sh sets its version
    schedule: { interval: weekly }
    cooldown: { default-days: 7 }
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/*]
    schedule: { interval: weekly }
    cooldown: { default-days: 7 }
