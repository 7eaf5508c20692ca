# One Service for the metrics of each region. Tailscale's operator points it to a proxy, again after each reconciliation by Flux.
# The cluster's operations.yaml passes them to thanos-fleet, which drops the second copy of this region's series.
apiVersion: fluxcd.controlplane.io/v1
kind: ResourceSet
metadata:
  name: regions
  namespace: flux-system
  annotations:
    waive.inferadb.com/variable-secret: The name of the tailnet gives no access
spec:
  inputs: ${FLEET_CLUSTERS} # a list in JSON
  resources:
    - apiVersion: v1
      kind: Service
      metadata:
        name: thanos-<< inputs.cluster >>
        namespace: monitoring
        annotations:
          tailscale.com/tailnet-fqdn: thanos-<< inputs.cluster >>.${TAILNET_DNS_NAME:=unknown.ts.net}
          waive.inferadb.com/variable-secret: The name of the tailnet gives no access
      spec:
        type: ExternalName
        externalName: placeholder
