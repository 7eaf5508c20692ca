variable "environment" {
  description = "Environment whose costs are monitored: the value of the tag `tag_key`."
  type        = string
}

variable "monthly_limit" {
  description = "Budget per month in US dollars."
  type        = number

  validation {
    condition     = var.monthly_limit > 0
    error_message = "`monthly_limit` must be greater than 0."
  }
}

variable "emails" {
  description = "Email addresses notified when the forecast exceeds `forecast_percent`, and when the costs exceed `actual_percent`."
  type        = list(string)

  validation {
    condition     = length(var.emails) > 0 && length(var.emails) <= 10 && alltrue([for email in var.emails : can(regex("^[^@\\s]+@[^@\\s]+\\.[^@\\s]+$", email))])
    error_message = "`emails` must contain 1 to 10 email addresses."
  }
}

variable "urgent_emails" {
  description = "Additional email addresses notified when the costs exceed `actual_percent`."
  type        = list(string)
  default     = []

  validation {
    condition     = length(distinct(concat(var.emails, var.urgent_emails))) <= 10 && alltrue([for email in var.urgent_emails : can(regex("^[^@\\s]+@[^@\\s]+\\.[^@\\s]+$", email))])
    error_message = "`urgent_emails` must contain email addresses, and at most 10 together with `emails`."
  }
}

variable "forecast_percent" {
  description = "Percentage of the budget at which a forecast triggers a notification."
  type        = number
  default     = 80

  validation {
    condition     = var.forecast_percent > 0 && var.forecast_percent <= 1000
    error_message = "`forecast_percent` must be greater than 0 and at most 1000."
  }
}

variable "actual_percent" {
  description = "Percentage of the budget at which the costs trigger a notification."
  type        = number
  default     = 100

  validation {
    condition     = var.actual_percent > 0 && var.actual_percent <= 1000
    error_message = "`actual_percent` must be greater than 0 and at most 1000."
  }
}

variable "tag_key" {
  description = "Cost allocation tag. The provider `inferadb` sets the default on all resources."
  type        = string
  default     = "inferadb.com/environment"
}

variable "activate_tag" {
  description = "Whether to activate the cost allocation tag. This is needed once per account, and in an organization only the management account can do it. A destroy deactivates the tag for all budgets of the account."
  type        = bool
  default     = false
}

variable "tags" {
  description = "Tags for the budget, in addition to the provider's `default_tags`."
  type        = map(string)
  default     = {}
}
