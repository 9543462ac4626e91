apiVersion: v2
name: wamp-operator
description: WAMP routers on Kubernetes that act as one dealer
type: application
version: 0.17.0
appVersion: 0.17.0
kubeVersion: ">=1.31.0-0"
keywords: [wamp, router, rpc, pubsub, operator]
home: https://github.com/wamp-operator/wamp-operator
sources: [https://github.com/wamp-operator/wamp-operator]
annotations:
  artifacthub.io/license: Apache-2.0
  artifacthub.io/operator: "true"
  artifacthub.io/category: streaming-messaging
  artifacthub.io/operatorCapabilities: Seamless Upgrades
  # Artifact Hub does not find the router's image in the templates, where it is only an argument.
  artifacthub.io/images: |
    - name: wamp-operator
      image: ghcr.io/wamp-operator/wamp-operator:0.17.0
    - name: wamp-router
      image: ghcr.io/wamp-operator/wamp-router:0.17.0
  artifacthub.io/crds: |
    - kind: WampCluster
      version: v1alpha1
      name: wampclusters.wamp-operator.io
      displayName: WampCluster
      description: A set of WAMP routers that act as one.
    - kind: WampRealm
      version: v1alpha1
      name: wamprealms.wamp-operator.io
      displayName: WampRealm
      description: A realm with its log-ins, roles and permissions.
    - kind: WampService
      version: v1alpha1
      name: wampservices.wamp-operator.io
      displayName: WampService
      description: The policy of all procedures of a service, which fail over together.
    - kind: WampProcedure
      version: v1alpha1
      name: wampprocedures.wamp-operator.io
      displayName: WampProcedure
      description: The policy of one procedure.
  artifacthub.io/crdsExamples: |
    - apiVersion: wamp-operator.io/v1alpha1
      kind: WampCluster
      metadata: {name: example}
      spec: {replicas: 3}
    - apiVersion: wamp-operator.io/v1alpha1
      kind: WampRealm
      metadata: {name: example}
      spec:
        clusterRef: {name: example}
        realm: realm1
        anonymous: {role: guest}
        roles:
        - name: guest
          permissions:
          - {uri: com.example., match: prefix, allow: [call, register]}
    - apiVersion: wamp-operator.io/v1alpha1
      kind: WampService
      metadata: {name: billing}
      spec:
        clusterRef: {name: example}
        realm: realm1
        procedures:
        - {uri: com.example.billing., match: prefix}
    - apiVersion: wamp-operator.io/v1alpha1
      kind: WampProcedure
      metadata: {name: resize}
      spec: {clusterRef: {name: example}, realm: realm1, uri: com.example.resize, invoke: roundrobin}
