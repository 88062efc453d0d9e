package main

const awsRoot = `terraform {
  backend "local" {}
  required_providers {
    aws = { source = %q }
  }
}

resource "aws_ssm_parameter" "this" {
  name           = "/bench/%s"
  type           = "String"
  insecure_value = %q
}
`

// moreResources adds 39 resources of 14 types. IAM is global, so names include the region.
const moreResources = `data "aws_region" "this" {}
locals {
  names = toset([for i in range(3) : "bench-${data.aws_region.this.region}-${i}"])
}
resource "aws_vpc" "this" { cidr_block = "10.0.0.0/16" }
resource "aws_subnet" "this" {
  count      = 3
  vpc_id     = aws_vpc.this.id
  cidr_block = "10.0.${count.index}.0/24"
}
resource "aws_route_table" "this" {
  count  = 2
  vpc_id = aws_vpc.this.id
}
resource "aws_security_group" "this" {
  count  = 3
  vpc_id = aws_vpc.this.id
}
resource "aws_iam_role" "this" {
  count              = 3
  assume_role_policy = jsonencode({ Version = "2012-10-17", Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "ec2.amazonaws.com" } }] })
}
resource "aws_iam_policy" "this" {
  count  = 3
  policy = jsonencode({ Version = "2012-10-17", Statement = [{ Effect = "Allow", Action = "sns:Publish", Resource = aws_sns_topic.this[count.index].arn }] })
}
resource "aws_iam_role_policy_attachment" "this" {
  count      = 3
  role       = aws_iam_role.this[count.index].name
  policy_arn = aws_iam_policy.this[count.index].arn
}
resource "aws_iam_user" "this" {
  for_each = local.names
  name     = each.key
}
resource "aws_ecr_repository" "this" {
  for_each = local.names
  name     = each.key
}
resource "aws_dynamodb_table" "this" {
  for_each     = local.names
  name         = each.key
  billing_mode = "PAY_PER_REQUEST"
  hash_key     = "id"
  attribute {
    name = "id"
    type = "S"
  }
}
resource "aws_cloudwatch_event_rule" "this" {
  count               = 3
  schedule_expression = "rate(1 day)"
}
resource "aws_sns_topic" "this" { count = 3 }
resource "aws_cloudwatch_log_group" "this" { count = 3 }
resource "aws_secretsmanager_secret" "this" { count = 3 }
`

// manyResources adds 15 resources of 8 types for each unit of size, less one for the root's own parameter.
// moto creates these types at once. None changes another, so a refresh finds only null tags that became empty.
const manyResources = `locals {
  size = %d
}
resource "aws_ssm_parameter" "more" {
  count          = 5 * local.size - 1
  name           = "/bench/more/${count.index}"
  type           = "String"
  insecure_value = "unchanged"
}
resource "aws_iam_role" "this" {
  count              = 3 * local.size
  assume_role_policy = jsonencode({ Version = "2012-10-17", Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "ec2.amazonaws.com" } }] })
}
resource "aws_iam_policy" "this" {
  count  = local.size
  policy = jsonencode({ Version = "2012-10-17", Statement = [{ Effect = "Allow", Action = "sns:Publish", Resource = aws_sns_topic.this[count.index].arn }] })
}
resource "aws_ecr_repository" "this" {
  count = local.size
  name  = "bench-${count.index}"
}
resource "aws_cloudwatch_event_rule" "this" {
  count               = local.size
  schedule_expression = "rate(1 day)"
}
resource "aws_cloudwatch_log_group" "this" { count = 2 * local.size }
resource "aws_sns_topic" "this" { count = local.size }
resource "aws_secretsmanager_secret" "this" { count = local.size }
`

// resourcesPerSize is how many resources a root with manyResources has for each unit of size.
const resourcesPerSize = 15

// follower adds a parameter that holds the version of the root's own. The cloud sets that version, so only a
// plan made after an apply can show the new one.
const follower = `resource "aws_ssm_parameter" %[1]q {
  name           = "/bench/%[1]s"
  type           = "String"
  insecure_value = "%[1]s follows version ${aws_ssm_parameter.this.version}."
}
`
