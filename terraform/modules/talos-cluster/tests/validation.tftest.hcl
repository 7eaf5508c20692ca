# Invalid values fail during plan.

provider "inferadb" {
  environment = "test"
}

variables {
  name      = "blue"
  region_id = "test/aws/us-east-1/nyc1"
}

run "refuses_invalid_name" {
  command = plan
  variables {
    name = "Blue"
  }
  expect_failures = [var.name]
}

run "refuses_region_name_as_id" {
  command = plan
  variables {
    region_id = "nyc1"
  }
  expect_failures = [var.region_id]
}

run "refuses_even_control_plane" {
  command = plan
  variables {
    control_plane = { count = 2 }
  }
  expect_failures = [var.control_plane]
}

run "refuses_fractional_count" {
  command = plan
  variables {
    worker_pools = { general = { count = 1.5 } }
  }
  expect_failures = [var.worker_pools]
}

run "refuses_pool_without_size" {
  command = plan
  variables {
    worker_pools = { general = { spot = {} } }
  }
  expect_failures = [var.worker_pools]
}

run "refuses_taint_without_effect" {
  command = plan
  variables {
    worker_pools = { database = { count = 3, taints = ["dedicated=database"] } }
  }
  expect_failures = [var.worker_pools]
}

run "refuses_invalid_pool_name" {
  command = plan
  variables {
    worker_pools = { General = { count = 1 } }
  }
  expect_failures = [var.worker_pools]
}

run "refuses_negative_order" {
  command = plan
  variables {
    worker_pools = { general = { count = 1, order = -1 } }
  }
  expect_failures = [var.worker_pools]
}

run "refuses_small_disk" {
  command = plan
  variables {
    worker_pools = { general = { count = 1, disk_size = 5 } }
  }
  expect_failures = [var.worker_pools]
}

run "refuses_misspelled_key_of_the_control_plane" {
  command = plan
  variables {
    control_plane = { cuont = 1 }
  }
  expect_failures = [var.control_plane]
}

run "refuses_misspelled_key_of_a_pool" {
  command = plan
  variables {
    worker_pools = { general = { count = 1, taint = ["dedicated:NoSchedule"] } }
  }
  expect_failures = [var.worker_pools]
}

run "refuses_misspelled_key_of_spot" {
  command = plan
  variables {
    worker_pools = { general = { count = 1, spot = { max_prize = "0.1" } } }
  }
  expect_failures = [var.worker_pools]
}

run "refuses_talos_version_without_v" {
  command = plan
  variables {
    talos_version = "1.14.1"
  }
  expect_failures = [var.talos_version]
}

run "refuses_kubernetes_version_with_v" {
  command = plan
  variables {
    kubernetes_version = "v1.36.8"
  }
  expect_failures = [var.kubernetes_version]
}

run "refuses_patch_file_name" {
  command = plan
  variables {
    config_patches = ["terraform/talos/patches/common/sysctls.yaml"]
  }
  expect_failures = [var.config_patches]
}

run "refuses_addresses_without_prefix" {
  command = plan
  variables {
    pod_cidr                     = "10.244.0.0"
    kubernetes_api_allowed_cidrs = ["203.0.113.7"]
    talos_api_allowed_cidrs      = ["203.0.113.7"]
  }
  expect_failures = [var.pod_cidr, var.kubernetes_api_allowed_cidrs, var.talos_api_allowed_cidrs]
}

run "refuses_large_service_cidr" {
  command = plan
  variables {
    service_cidr = "10.0.0.0/8"
  }
  expect_failures = [var.service_cidr]
}

run "refuses_overlapping_pod_and_service_cidr" {
  command = plan
  variables {
    pod_cidr     = "10.96.0.0/16"
    service_cidr = "10.96.0.0/12"
  }
  expect_failures = [var.service_cidr]
}

run "refuses_small_pod_cidr" {
  command = plan
  variables {
    pod_cidr = "10.110.0.0/23"
  }
  expect_failures = [var.pod_cidr]
}
