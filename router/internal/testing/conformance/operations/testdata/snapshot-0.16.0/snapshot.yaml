# Written by wamp-operator; changes are overwritten.
---
# serial of replicas: 1
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata:
  name: demo
  namespace: test-1
spec:
  egress:
    allow:
    - host: hooks.example.com
  partitionPolicy: Majority
  realmLimits:
  - realm: shop
    sessions: 100
  replicas: 1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata:
  name: fleet
  namespace: test-1
spec:
  clusterRef:
    name: demo
  principals:
  - authid: d1
    role: device
    ticket:
      secretRef:
        key: d1
        name: tickets
  realm: fleet
  roles:
  - name: device
    permissions:
    - allow:
      - publish
      match: prefix
      uri: device.{authid}.
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata:
  name: shop
  namespace: test-1
spec:
  anonymous:
    role: backend
  clusterRef:
    name: demo
  principals:
  - attributes:
      values:
        tenant: acme
    authid: ann
    role: customer
    ticket:
      secretRef:
        key: ann
        name: tickets
  - authid: d1
    role: device
    ticket:
      secretRef:
        key: d1
        name: tickets
  realm: shop
  roles:
  - name: backend
    permissions:
    - allow:
      - call
      - register
      match: prefix
      uri: orders.
  - name: customer
    permissions:
    - allow:
      - publish
      match: prefix
      uri: shop.{attribute:tenant}.
  - name: device
    permissions:
    - allow:
      - publish
      match: prefix
      uri: device.{authid}.
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  name: list
  namespace: test-1
spec:
  clusterRef:
    name: demo
  enforcement: Require
  invoke: roundrobin
  match: exact
  realm: shop
  rotation: Cluster
  standbys: 1
  uri: stock.list
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata:
  name: orders
  namespace: test-1
spec:
  clusterRef:
    name: demo
  enforcement: Override
  failover:
    failbackAfter: 30s
    finishWithin: 20s
    leaseDuration: 5s
    maxAttempts: 3
    returnWithin: 5s
    unreachableAfter: 3s
    unresponsiveAfter: 10s
  hold: 10s
  invoke: last
  procedures:
  - match: prefix
    uri: orders.
  realm: shop
  rotation: Cluster
  standbys: 1
