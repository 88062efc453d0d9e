terraform {
  required_providers {
    archive = { source = "hashicorp/archive", version = "~> 2.0" }
    aws     = { source = "hashicorp/aws", version = "~> 6.0" }
  }
}

variable "env" {
  type = string
}

variable "topic_arn" {
  type = string
}

data "archive_file" "code" {
  type        = "zip"
  source_dir  = "${path.module}/../../src"
  output_path = "${path.module}/build/app.zip"
}

resource "aws_s3_object" "code" {
  bucket      = "acme-${var.env}-artifacts"
  key         = "app.zip"
  source      = data.archive_file.code.output_path
  source_hash = data.archive_file.code.output_base64sha256
}

resource "aws_ssm_parameter" "topic" {
  name           = "/${var.env}/app/topic"
  type           = "String"
  insecure_value = var.topic_arn
}

resource "aws_iam_role" "app" {
  name = "${var.env}-app"
  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "lambda.amazonaws.com" } }]
  })
}

resource "aws_iam_role_policy" "publish" {
  name = "publish"
  role = aws_iam_role.app.name
  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sns:Publish", Resource = var.topic_arn }]
  })
}

resource "aws_lambda_function" "app" {
  function_name    = "${var.env}-app"
  role             = aws_iam_role.app.arn
  runtime          = "python3.13"
  handler          = "handler.handle"
  s3_bucket        = aws_s3_object.code.bucket
  s3_key           = aws_s3_object.code.key
  source_code_hash = data.archive_file.code.output_base64sha256
}
