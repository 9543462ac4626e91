# What the pool of docs/scaling.md refers to.
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: shop}
spec: {replicas: 2, partitionPolicy: AllSides}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: shop}
spec:
  clusterRef: {name: shop}
  realm: shop
  anonymous: {role: all}
  roles:
  - {name: all, permissions: [{uri: com., match: prefix, allow: [call, register]}]}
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
        args: [work, -after=COLD_START, com.shop.images.resize]
        env:
        - {name: WAMP_ROUTERS, value: shop}
        - {name: WAMP_ADDRESS, value: "ws://%s:8080/ws"}
        - {name: WAMP_REALM, value: shop}
