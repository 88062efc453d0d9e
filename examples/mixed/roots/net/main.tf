terraform {
  backend "local" {}
}

resource "terraform_data" "zone" {
  input = "example.test"
}

output "zone" {
  value = terraform_data.zone.output
}
