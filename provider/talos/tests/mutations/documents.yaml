# A valid document of each kind that generated configs do not have. The test adds `apiVersion`.
- kind: BGPInstanceConfig
  name: edge
  localASN: 64512
  neighbors: [{address: 10.1.0.1, peerASN: 64513, holdTime: 30s}, {link: eth1, peerASN: 64514, bfd: {transmitInterval: 1s}}]
- {kind: BlackholeRouteConfig, name: 192.0.2.0/24, metric: 100}
- {kind: BondConfig, name: bond0, links: [eth1, eth2], bondMode: active-backup, failOverMac: active, addresses: [{address: 10.1.0.2/24}]}
- {kind: BridgeConfig, name: br0, links: [eth1], stp: {enabled: true}}
- {kind: CRIBaseRuntimeSpecConfig, overrides: {hostname: a}}
- {kind: CRICustomizationConfig, name: metrics, content: "[metrics]"}
- kind: ContainerConfig
  name: agent
  image: example.com/agent:1
  environment: [LEVEL=info]
  mounts: [{hostPath: {source: /var/log, destination: /logs, options: [ro]}}, {tmpfs: {destination: /tmp}}]
  network: {mode: host}
  security: {profile: restricted, capabilities: {add: [NET_ADMIN]}}
  runAs: {uid: 1000}
  dependsOn: {networks: [addresses], paths: [/var/log]}
- {kind: DHCPv4Config, name: eth1, clientIdentifier: duid, duidRaw: "00:03:00:01:02:00:00:00:00:01"}
- {kind: DHCPv6Config, name: eth1, routeMetric: 100}
- {kind: DummyLinkConfig, name: dummy0, addresses: [{address: 10.1.0.2/32}]}
- {kind: EnvironmentConfig, variables: {no_proxy: localhost}}
- {kind: EtcFileConfig, name: example.conf, contents: a}
- {kind: EthernetConfig, name: eth1, rings: {tx: 256}}
- {kind: EventSinkConfig, endpoint: "10.1.0.1:4000"}
- {kind: ExistingVolumeConfig, name: old, discovery: {volumeSelector: {match: volume.label == "old"}}}
- {kind: ExtensionServiceConfig, name: agent, configFiles: [{content: a, mountPath: /etc/agent.conf}]}
- {kind: ExternalVolumeConfig, name: shared, filesystemType: virtiofs, mount: {virtiofs: {tag: shared}}}
- {kind: FilesystemScrubConfig, interval: 24h}
- {kind: FilesystemTrimConfig, interval: 24h}
- {kind: HCloudVIPConfig, name: 10.1.0.9, link: eth1, apiToken: a}
- {kind: HTTPProbeConfig, name: web, url: "https://example.com", interval: 5s, timeout: 2s, failureThreshold: 2}
- {kind: HostnameConfig, hostname: node.example.com}
- {kind: ImageCacheConfig, local: {enabled: true}}
- kind: ImageVerificationConfig
  rules: [{image: example.com/*, keyless: {issuer: "https://example.com", subject: ci}}, {image: example.org/*, deny: true}]
- {kind: KernelModuleConfig, name: nbd, parameters: [nbds_max=4]}
- {kind: KmsgLogConfig, name: logs, url: "udp://10.1.0.1:514"}
- {kind: KubeAuthorizerConfig, name: policy, type: Webhook, webhook: {timeout: 3s}}
- {kind: KubeCoreDNSConfig, enabled: true}
- {kind: KubeCredentialProviderConfig, configuration: {kind: CredentialProviderConfig}}
- {kind: KubeExternalManifestConfig, name: addon, url: "https://example.com/addon.yaml"}
- {kind: KubeInlineManifestConfig, name: addon, manifest: "kind: Namespace"}
- {kind: KubeSpanConfig, enabled: true, mtu: 1400, filters: {endpoints: ["!10.0.0.0/8"]}}
- {kind: KubeSpanEndpointsConfig, extraAnnouncedEndpoints: ["10.1.0.1:51820"]}
- {kind: KubeStaticPodConfig, name: agent, pod: {kind: Pod}}
- {kind: KubeTalosAPIAccessConfig, allowedRoles: ["os:reader"], allowedKubernetesNamespaces: [backup]}
- {kind: LVMLogicalVolumeConfig, name: data, type: raid1, mirrors: 1, provisioning: {volumeGroup: pool, minSize: 2GB, maxSize: 9GB}}
- {kind: LVMVolumeGroupConfig, name: pool, provisioning: {volumeSelector: {match: "!system_disk"}}}
- {kind: Layer2VIPConfig, name: 10.1.0.9, link: eth1}
- {kind: LinkAliasConfig, name: private, selector: {match: link.driver == "virtio_net"}}
- {kind: LinkConfig, name: eth1, mtu: 1450, addresses: [{address: 10.1.0.2/24}], routes: [{destination: 10.2.0.0/16, gateway: 10.1.0.1}]}
- {kind: NetworkDefaultActionConfig, ingress: block}
- kind: NetworkRuleConfig
  name: web
  portSelector: {ports: [443, 8000-8100], protocol: tcp}
  ingress: [{subnet: 10.0.0.0/8, except: 10.1.0.0/16}]
- {kind: OOMConfig, sampleInterval: 1s}
- {kind: PCIDriverRebindConfig, name: "0000:01:00.0", targetDriver: vfio-pci}
- {kind: RAIDArrayConfig, name: mirror, level: raid1, provisioning: {volumeSelector: {match: disk.rotational}}}
- {kind: RawVolumeConfig, name: ceph, provisioning: {diskSelector: {match: "!system_disk"}, minSize: 5GiB, maxSize: 8GiB}}
- {kind: RegistryAuthConfig, name: example.com, username: a, password: b}
- {kind: RegistryMirrorConfig, name: example.com, endpoints: [{url: "https://example.org"}]}
- {kind: RegistryTLSConfig, name: example.com, insecureSkipVerify: true}
- {kind: ResolverConfig, nameservers: [{address: 10.1.0.53}], searchDomains: {domains: [example.com]}}
- {kind: RoutingRuleConfig, name: "500", src: 10.1.0.0/24, table: "100", fwMark: 1, fwMask: 255}
- {kind: SecurityProfileConfig, workloadIsolation: true}
- {kind: SideroLinkConfig, apiUrl: "https://example.com"}
- {kind: StaticHostConfig, name: 10.1.0.1, hostnames: [example.com]}
- {kind: SwapVolumeConfig, name: swap, provisioning: {diskSelector: {match: system_disk}, maxSize: 2GiB}}
- {kind: SysctlConfig, params: {vm.swappiness: "10"}}
- {kind: SysfsConfig, params: {kernel.mm.transparent_hugepage.enabled: never}}
- {kind: TCPProbeConfig, name: proxy, endpoint: "example.com:443", timeout: 2s}
- {kind: TimeSyncConfig, bootTimeout: 2m, ntp: {servers: [example.com]}}
- {kind: TrustedRootsConfig, name: internal, certificates: a}
- {kind: UdevRulesConfig, rules: [KERNEL=="sda"]}
- {kind: UnattendedInstallConfig, provisioning: {diskSelector: {match: disk.size > 10u * GiB}}}
- kind: UserVolumeConfig
  name: data
  provisioning: {diskSelector: {match: disk.transport == "nvme"}, minSize: 5GiB, maxSize: 50GiB}
  filesystem: {type: xfs, projectQuotaSupport: true}
  encryption: {provider: luks2, keys: [{slot: 0, nodeID: {}}, {slot: 1, static: {passphrase: a}, lockToState: true}]}
- {kind: VLANConfig, name: eth1.7, parent: eth1, vlanID: 7}
- {kind: VRFConfig, name: blue, links: [eth1], table: "100"}
- {kind: VethConfig, name: veth0, peer: {name: veth1, addresses: [{address: 10.1.0.2/31}]}}
- {kind: VolumeConfig, name: EPHEMERAL, provisioning: {minSize: 5GiB, maxSize: 50GiB}, encryption: {provider: luks2, keys: [{nodeID: {}}]}}
- {kind: WatchdogTimerConfig, device: /dev/watchdog0, timeout: 1m}
- kind: WireguardConfig
  name: wg0
  privateKey: AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=
  listenPort: 51820
  peers: [{publicKey: AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=, allowedIPs: [10.2.0.0/16], persistentKeepaliveInterval: 25s}]
- {kind: ZswapConfig, maxPoolPercent: 20}
