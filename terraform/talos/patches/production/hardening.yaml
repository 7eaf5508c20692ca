# Hardening beyond Talos' defaults (TLS 1.3, no profiling, no anonymous access, seccomp profiles, KSPP kernel parameters). Staging
# uses it too, so that problems show up there first.
machine:
  sysctls:
    # Ignore ICMP redirects and source routing.
    net.ipv4.conf.all.accept_redirects: "0"
    net.ipv4.conf.default.accept_redirects: "0"
    net.ipv4.conf.all.secure_redirects: "0"
    net.ipv4.conf.default.secure_redirects: "0"
    net.ipv4.conf.all.accept_source_route: "0"
    net.ipv4.conf.default.accept_source_route: "0"
    net.ipv6.conf.all.accept_redirects: "0"
    net.ipv6.conf.default.accept_redirects: "0"
