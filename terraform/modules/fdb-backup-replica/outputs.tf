output "bucket" {
  description = "Name of the replica's bucket."
  value       = aws_s3_bucket.this.bucket
}
