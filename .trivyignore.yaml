# The findings that `make scan` accepts: https://trivy.dev/docs/latest/configuration/filtering/#trivyignoreyaml
# Limit each with `paths` or `purls`, say why it does no harm, and set the date on which Scan reports it again.
vulnerabilities:
  - id: CVE-2024-45337
    paths: [adapter]
    statement: prometheus-adapter v0.12.0 has no later release. The bug is in the library's SSH server, which the adapter does not start.
    expired_at: 2027-07-01
