# Inputs of `flux inferadb bootstrap` and docs/reference/cost-estimation.md. After a change, run `make docs`.

# AWS' list prices in US dollars for Linux in us-east-1 and us-west-2, from the end of 2024.
instance_types:
  t3.medium: { hour: 0.0416, vcpus: 2, memory_gib: 4, alias: small }
  t3.xlarge: { hour: 0.1664, vcpus: 4, memory_gib: 16, alias: medium }
  t3.2xlarge: { hour: 0.3328, vcpus: 8, memory_gib: 32, alias: large }
  t3a.large: { hour: 0.0752, vcpus: 2, memory_gib: 8 }
  t3a.xlarge: { hour: 0.1504, vcpus: 4, memory_gib: 16 }
  t4g.micro: { hour: 0.0084, vcpus: 2, memory_gib: 1 }
  t4g.medium: { hour: 0.0336, vcpus: 2, memory_gib: 4 }
  t4g.large: { hour: 0.0672, vcpus: 2, memory_gib: 8 }
  m6g.medium: { hour: 0.0385, vcpus: 1, memory_gib: 4 }
  r7g.large: { hour: 0.1071, vcpus: 2, memory_gib: 16 }
spot_share: 0.3 # of the On-Demand price. An assumption: the real price changes with demand
hour:
  load_balancer: 0.0225
  nat_gateway: 0.045
  public_address: 0.005
month:
  disk_gib: 0.08
  bucket_gb: 0.023
  health_check: 2.5 # with the surcharges for HTTPS and for an interval of 10 seconds
  hosted_zone: 0.5
  kms_key: 1
  secret: 0.4 # in each region with a copy
gb:
  nat_gateway: 0.045
  between_zones: 0.02 # 0.01 in each of both zones
  between_regions: 0.02
  internet: 0.09

# Unconfirmed list prices of the other clouds. Buckets, secrets and DNS of their regions have AWS' prices.
gcp: # us-west1
  instance_types:
    e2-micro: { hour: 0.0084, vcpus: 2, memory_gib: 1 }
    e2-medium: { hour: 0.0335, vcpus: 2, memory_gib: 4, alias: small }
    e2-standard-2: { hour: 0.067, vcpus: 2, memory_gib: 8 }
    e2-standard-4: { hour: 0.134, vcpus: 4, memory_gib: 16, alias: medium }
    e2-standard-8: { hour: 0.268, vcpus: 8, memory_gib: 32, alias: large }
    n2-highmem-2: { hour: 0.131, vcpus: 2, memory_gib: 16 }
  spot_share: 0.4
  hour:
    load_balancer: 0.025 # up to five forwarding rules
    internal_proxy: 0.025
    nat_instance: 0.0014
    public_address: 0.005
  month: { disk_gib: 0.1, bucket_gb: 0.02, health_check: 2, hosted_zone: 0.2, secret: 0.06, security_policy: 6 }
  gb: { nat_gateway: 0.045, between_zones: 0.01, between_regions: 0.02, internet: 0.12 }
digitalocean: # Droplets as in an undated output of `doctl compute size list`
  instance_types:
    s-2vcpu-4gb: { month: 24, vcpus: 2, memory_gib: 4, alias: small }
    s-4vcpu-8gb: { month: 48, vcpus: 4, memory_gib: 8, alias: medium }
    s-4vcpu-16gb-amd: { month: 84, vcpus: 4, memory_gib: 16 }
    s-8vcpu-16gb: { month: 96, vcpus: 8, memory_gib: 16, alias: large }
    m-2vcpu-16gb: { month: 84, vcpus: 2, memory_gib: 16 }
  month: { disk_gib: 0.1, load_balancer: 12, spaces: 5, bucket_gb: 0.02 }
  included: { bucket_gb: 250 } # in the subscription to Spaces

# GB in each region, for transfers per month. These are guesses. `data` is the size of the database's keys and values, and
# `secrets` is their number. `to_s3` and `from_s3` are billed only for regions on other clouds.
usage:
  trial: { data: 1, observability: 0, nat_gateway: 0, between_zones: 0, internet: 10, secrets: 3 }
  staging: { data: 5, observability: 400, nat_gateway: 100, between_zones: 500, internet: 50, secrets: 14, to_s3: 600, from_s3: 400 }
  production: { data: 20, observability: 400, nat_gateway: 500, between_zones: 5000, internet: 500, secrets: 11, to_s3: 1000, from_s3: 800 }
daily_writes_share: 0.1 # of `data`: what a day adds to the backup's mutation log. A guess
