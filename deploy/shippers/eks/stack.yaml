AWSTemplateFormatVersion: "2010-09-09"
Description: Queues an EKS cluster's audit events for mintlog's shipper (CloudWatch Logs, Firehose, S3, SQS).
Parameters:
  Cluster: {Type: String, Description: Name of the EKS cluster}
Resources:
  Queue:
    Type: AWS::SQS::Queue
    Properties:
      MessageRetentionPeriod: 1209600
      VisibilityTimeout: 300
      RedrivePolicy: {deadLetterTargetArn: !GetAtt DeadLetters.Arn, maxReceiveCount: 12}
  # Holds the objects that mintlog has not accepted within an hour. Each attempt to deliver an oversized one records a loss.
  DeadLetters:
    Type: AWS::SQS::Queue
    Properties: {MessageRetentionPeriod: 1209600}
  QueuePolicy:
    Type: AWS::SQS::QueuePolicy
    Properties:
      Queues: [!Ref Queue]
      PolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Principal: {Service: s3.amazonaws.com}
            Action: sqs:SendMessage
            Resource: !GetAtt Queue.Arn
            Condition: {StringEquals: {"aws:SourceAccount": !Ref "AWS::AccountId"}}
  # Anyone who can write to this bucket or to the delivery stream can forge audit events.
  Bucket:
    Type: AWS::S3::Bucket
    DependsOn: QueuePolicy
    Properties:
      LifecycleConfiguration: {Rules: [{Status: Enabled, ExpirationInDays: 15}]}
      NotificationConfiguration:
        QueueConfigurations: [{Event: "s3:ObjectCreated:*", Queue: !GetAtt Queue.Arn}]
  DeliveryRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement: [{Effect: Allow, Principal: {Service: firehose.amazonaws.com}, Action: "sts:AssumeRole"}]
      Policies:
        - PolicyName: write
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Effect: Allow
                Action: ["s3:AbortMultipartUpload", "s3:GetBucketLocation", "s3:GetObject", "s3:ListBucket", "s3:ListBucketMultipartUploads", "s3:PutObject"]
                Resource: [!GetAtt Bucket.Arn, !Sub "${Bucket.Arn}/*"]
  Delivery:
    Type: AWS::KinesisFirehose::DeliveryStream
    Properties:
      ExtendedS3DestinationConfiguration:
        BucketARN: !GetAtt Bucket.Arn
        RoleARN: !GetAtt DeliveryRole.Arn
        CompressionFormat: UNCOMPRESSED # the records are already compressed
        BufferingHints: {IntervalInSeconds: 10, SizeInMBs: 1} # an object should fit into one webhook request; Firehose may exceed this
  SubscriptionRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Principal: {Service: logs.amazonaws.com}
            Action: sts:AssumeRole
            Condition: {ArnLike: {"aws:SourceArn": !Sub "arn:${AWS::Partition}:logs:${AWS::Region}:${AWS::AccountId}:*"}}
      Policies:
        - PolicyName: deliver
          PolicyDocument:
            Version: "2012-10-17"
            Statement: [{Effect: Allow, Action: ["firehose:PutRecord", "firehose:PutRecordBatch"], Resource: !GetAtt Delivery.Arn}]
  Subscription:
    Type: AWS::Logs::SubscriptionFilter
    Properties:
      LogGroupName: !Sub /aws/eks/${Cluster}/cluster
      FilterPattern: '?secrets ?credentials'
      DestinationArn: !GetAtt Delivery.Arn
      RoleArn: !GetAtt SubscriptionRole.Arn
  ShipperRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement: [{Effect: Allow, Principal: {Service: pods.eks.amazonaws.com}, Action: ["sts:AssumeRole", "sts:TagSession"]}]
      Policies:
        - PolicyName: read
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - {Effect: Allow, Action: ["sqs:ReceiveMessage", "sqs:DeleteMessage"], Resource: !GetAtt Queue.Arn}
              - {Effect: Allow, Action: "s3:GetObject", Resource: !Sub "${Bucket.Arn}/*"}
  ShipperIdentity:
    Type: AWS::EKS::PodIdentityAssociation
    Properties:
      ClusterName: !Ref Cluster
      Namespace: mintlog
      ServiceAccount: audit-shipper
      RoleArn: !GetAtt ShipperRole.Arn
Outputs:
  QueueURL: {Value: !Ref Queue}
  DeadLetterQueueARN: {Value: !GetAtt DeadLetters.Arn}
