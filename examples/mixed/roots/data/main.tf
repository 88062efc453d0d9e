terraform {
  backend "local" {}
}

variable "zone" {
  type = string
}

resource "terraform_data" "database" {
  input = "db.${var.zone}"
}

output "host" {
  value = terraform_data.database.output
}
