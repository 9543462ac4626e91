apiVersion: v2
name: wamp-operator
description: WAMP routers on Kubernetes that act as one dealer
type: application
version: 0.5.0
appVersion: 0.5.0
kubeVersion: ">=1.31.0-0"
keywords: [wamp, router, rpc, pubsub, operator]
home: https://github.com/wamp-operator/wamp-operator
sources: [https://github.com/wamp-operator/wamp-operator]
annotations:
  artifacthub.io/license: Apache-2.0
  artifacthub.io/operator: "true"
