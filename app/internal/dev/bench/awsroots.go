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
