# Patches that Talos rejects, and the location that the error names.
- path: "UserVolumeConfig: provisioning.diskSelector.match"
  patch:
    apiVersion: v1alpha1
    kind: UserVolumeConfig
    name: a
    provisioning:
      diskSelector: {match: disk.kind == 'ssd'}
      minSize: 1GiB
- path: "WireguardConfig: privateKey"
  patch:
    {apiVersion: v1alpha1, kind: WireguardConfig, name: wg0, privateKey: abc}
- path: "ExtensionServiceConfig: configFiles[0].mountPath"
  patch:
    apiVersion: v1alpha1
    kind: ExtensionServiceConfig
    name: a
    configFiles:
    - {content: a}
- path: "VolumeConfig: encryption.keys[0]"
  patch:
    apiVersion: v1alpha1
    kind: VolumeConfig
    name: EPHEMERAL
    encryption:
      keys:
      - {slot: 0}
      provider: luks2
- path: "machine.logging.destinations[0].endpoint"
  patch:
    machine:
      logging:
        destinations:
        - {endpoint: 'http://a:1', format: json_lines}
- path: "VolumeConfig: provisioning"
  patch:
    apiVersion: v1alpha1
    kind: VolumeConfig
    name: EPHEMERAL
    provisioning: {maxSize: 10GiB, minSize: 20GiB}
- path: "VolumeConfig: encryption.keys"
  patch:
    apiVersion: v1alpha1
    kind: VolumeConfig
    name: STATE
    encryption:
      keys: []
      provider: luks2
- path: "UserVolumeConfig: provisioning"
  patch:
    apiVersion: v1alpha1
    kind: UserVolumeConfig
    name: a
    provisioning:
      diskSelector: {match: '!system_disk'}
- path: "NetworkRuleConfig: portSelector.ports"
  patch:
    apiVersion: v1alpha1
    kind: NetworkRuleConfig
    name: a
    ingress:
    - {subnet: 10.0.0.0/8}
    portSelector:
      ports: [30000-32767, 30080]
      protocol: tcp
- path: "RegistryAuthConfig"
  patch:
    {apiVersion: v1alpha1, kind: RegistryAuthConfig, name: a.io, identityToken: c, password: b, username: a}
- path: "ExtensionServiceConfig"
  patch:
    {apiVersion: v1alpha1, kind: ExtensionServiceConfig, name: a}
- path: "WatchdogTimerConfig: timeout"
  patch:
    {apiVersion: v1alpha1, kind: WatchdogTimerConfig, device: /dev/watchdog0, timeout: 1s}
- path: "VolumeConfig: encryption.keys[0].lockToState"
  patch:
    apiVersion: v1alpha1
    kind: VolumeConfig
    name: STATE
    encryption:
      keys:
      - lockToState: true
        nodeID: {}
        slot: 0
      provider: luks2
- path: "VolumeConfig: encryption.keys"
  patch:
    apiVersion: v1alpha1
    kind: VolumeConfig
    name: STATE
    encryption:
      keys:
      - nodeID: {}
        slot: 0
      - nodeID: {}
        slot: 0
      provider: luks2
