apiVersion: v2
name: logbroker
description: LogBroker, a durable, partitioned log broker
type: application
version: 0.7.0
appVersion: 0.7.0
# Pods are numbered from 1, and learn their number from a label.
kubeVersion: ">=1.28.0-0"
keywords: [log, broker, streaming, grpc, kafka]
