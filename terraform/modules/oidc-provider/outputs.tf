output "arn" {
  description = "ARN of the OIDC provider, for the module `pod-role`."
  value       = aws_iam_openid_connect_provider.this.arn
}
