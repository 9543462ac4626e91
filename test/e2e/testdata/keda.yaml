# Callees that KEDA scales by the calls of their procedure.
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: demo}
spec: {replicas: 2, partitionPolicy: AllSides}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: demo}
  realm: realm1
  anonymous: {role: all}
  roles:
  - {name: all, permissions: [{uri: com., match: prefix, allow: [call, register]}]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: resize}
spec:
  clusterRef: {name: demo}
  realm: realm1
  uri: com.example.resize
  enforcement: Override
  invoke: random
  selection: {by: LeastBusy}
  concurrency: 5
  hold: 1m
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: resizer}
spec:
  replicas: 0
  selector: {matchLabels: {app: resizer}}
  template:
    metadata: {labels: {app: resizer}}
    spec:
      containers:
      - name: resizer
        image: IMAGE
        imagePullPolicy: IfNotPresent
        args: [work, com.example.resize]
        env:
        - {name: WAMP_ROUTERS, value: demo}
        - {name: WAMP_ADDRESS, value: "ws://%s:8080/ws"}
        - {name: WAMP_REALM, value: realm1}
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: {name: resizer}
spec:
  scaleTargetRef: {name: resizer}
  minReplicaCount: 0
  maxReplicaCount: 5
  pollingInterval: 5
  cooldownPeriod: 10
  advanced:
    horizontalPodAutoscalerConfig:
      behavior:
        scaleDown: {stabilizationWindowSeconds: 5}
  triggers:
  - type: external-push
    metadata:
      scalerAddress: wamp-operator-scaler.wamp-operator:9443
      procedure: resize
