AWSTemplateFormatVersion: "2010-09-09"
Transform: AWS::Serverless-2016-10-31
Parameters:
  DatabaseUrl: { Type: String, NoEcho: true }
Resources:
  Payments:
    Type: AWS::SQS::Queue
    Properties:
      VisibilityTimeout: 180 # six times the function's timeout
  ApplyPayments:
    Type: AWS::Serverless::Function
    Metadata:
      BuildMethod: esbuild
      BuildProperties: { EntryPoints: [handler.ts] }
    Properties:
      Runtime: nodejs22.x
      Handler: handler.handler
      Timeout: 30
      Environment:
        Variables: { DATABASE_URL: !Ref DatabaseUrl }
      Events:
        Payments:
          Type: SQS
          Properties:
            Queue: !GetAtt Payments.Arn
            # If you remove this, also remove reportBatchItemFailures in handler.ts, or Lambda deletes failed messages.
            FunctionResponseTypes: [ReportBatchItemFailures]
