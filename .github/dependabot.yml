# Weekly pull requests with new versions of dependencies.
version: 2
updates:
  - package-ecosystem: cargo
    directory: /
    schedule: { interval: weekly }
    groups:
      crates: { update-types: [minor, patch] }
  - package-ecosystem: gomod
    directories: [/acceptance-tests/tools/*]
    schedule: { interval: weekly }
    groups:
      tools: { update-types: [minor, patch] }
  - package-ecosystem: pip
    directory: /acceptance-tests/sandbox/moto
    schedule: { interval: weekly }
  - package-ecosystem: terraform
    directories: [/terraform/modules/*, /terraform/environments/*, /terraform/account]
    schedule: { interval: weekly }
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/*]
    schedule: { interval: weekly }
