AWSTemplateFormatVersion: 2010-09-09
Resources:
  Releases:
    Type: AWS::SQS::Queue
