# Values for talconfig.yaml. Replace them: these addresses are reserved for documentation.
CLUSTER_NAME: prod-example
CLUSTER_ADDRESS: 192.0.2.10 # load balancer for port 6443 of the control plane
POD_CIDR: 10.160.0.0/16 # must not overlap with any region (docs/operate/adding-regions.md)
SERVICE_CIDR: 10.161.0.0/16
INSTALL_DISK: /dev/sda
CONTROL_PLANE_0: 192.0.2.11
CONTROL_PLANE_1: 192.0.2.12
CONTROL_PLANE_2: 192.0.2.13
GENERAL_0: 192.0.2.14
GENERAL_1: 192.0.2.15
GENERAL_2: 192.0.2.16
DATABASE_0: 192.0.2.17
DATABASE_1: 192.0.2.18
DATABASE_2: 192.0.2.19
DATABASE_3: 192.0.2.20
DATABASE_4: 192.0.2.21
DATABASE_5: 192.0.2.22
DATABASE_6: 192.0.2.23
DATABASE_7: 192.0.2.24
DATABASE_8: 192.0.2.25
