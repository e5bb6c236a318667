apiVersion: v2
name: basalt
description: A sharded, Raft-replicated key-value database that speaks Redis, DynamoDB, gRPC and HTTP
version: 0.10.0
appVersion: 0.10.0
# Pods that count from 1, and the label with their number.
kubeVersion: ">=1.31.0-0"
