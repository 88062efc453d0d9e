AWSTemplateFormatVersion: 2010-09-09
Parameters:
  DatabaseHost:
    Type: String
Resources:
  Database:
    Type: AWS::SSM::Parameter
    Properties:
      Name: !Sub /${AWS::StackName}/database
      Type: String
      Value: !Sub ${DatabaseHost}:5432
Outputs:
  Release:
    Value: !Sub ${AWS::StackName}-web
