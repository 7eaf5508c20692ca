variable "name" {
  description = "Name of the replica: the setting `FDB_BACKUP_REPLICA`."
  type        = string
}

variable "source_account_id" {
  description = "ID of the environment's AWS account. `null` locks it out after it was lost, and keeps all versions."
  type        = string

  validation {
    condition     = var.source_account_id == null || can(regex("^[0-9]{12}$", var.source_account_id))
    error_message = "`source_account_id` must have 12 digits."
  }
}

variable "reader_account_ids" {
  description = "IDs of other AWS accounts that can read the backups, such as the one that replaces a lost account."
  type        = list(string)
  default     = []
  nullable    = false

  validation {
    condition     = alltrue([for id in var.reader_account_ids : can(regex("^[0-9]{12}$", id))])
    error_message = "Each of `reader_account_ids` must have 12 digits."
  }
}

variable "noncurrent_days" {
  description = "Days to keep replaced and deleted objects. Use at least `noncurrent_days` of the backup bucket."
  type        = number
  default     = 30
  nullable    = false
}

variable "tags" {
  description = "Tags for all resources, in addition to the provider's `default_tags`."
  type        = map(string)
  default     = {}
}
