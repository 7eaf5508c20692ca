# The network of the test `lifecycle`.

variable "cidr_block" {
  description = "CIDR block of the VPC."
  type        = string
  default     = "10.10.0.0/16"
}

resource "aws_vpc" "this" {
  cidr_block = var.cidr_block
}

resource "aws_subnet" "this" {
  for_each = { us-east-1a = 0, us-east-1b = 1 }

  vpc_id            = aws_vpc.this.id
  availability_zone = each.key
  cidr_block        = cidrsubnet(var.cidr_block, 1, each.value)
}

output "network_id" {
  description = "ID of the VPC."
  value       = aws_vpc.this.id
}

output "subnet_ids" {
  description = "IDs of the subnets by zone."
  value       = { for zone, subnet in aws_subnet.this : zone => subnet.id }
}
