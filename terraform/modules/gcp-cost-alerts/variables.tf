variable "environment" {
  description = "Name of the environment. It is part of the budget's name."
  type        = string
}

variable "billing_account" {
  description = "ID of the project's billing account."
  type        = string

  validation {
    condition     = can(regex("^[0-9A-F]{6}(-[0-9A-F]{6}){2}$", var.billing_account))
    error_message = "`billing_account` must have the form `012345-6789AB-CDEF01`."
  }
}

variable "monthly_limit" {
  description = "Budget per month in the currency of the billing account."
  type        = number

  validation {
    condition     = var.monthly_limit > 0
    error_message = "`monthly_limit` must be greater than 0."
  }
}

variable "emails" {
  description = "Email addresses to notify, in addition to the billing account's administrators."
  type        = list(string)

  validation {
    condition     = length(var.emails) > 0 && length(var.emails) <= 5 && alltrue([for email in var.emails : can(regex("^[^@\\s]+@[^@\\s]+\\.[^@\\s]+$", email))])
    error_message = "`emails` must contain 1 to 5 email addresses."
  }
}
