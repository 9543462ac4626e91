# Written by wamp-operator; changes are overwritten.
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata:
  annotations:
    wamp-operator.io/roles: '[{"name":"device","permissions":[{"uri":"device.{authid}.","match":"prefix","allow":["publish"]}]}]'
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
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata:
  annotations:
    wamp-operator.io/roles: '[{"name":"backend","permissions":[{"uri":"orders.","match":"prefix","allow":["call","register"]}]},{"name":"customer"},{"name":"device","permissions":[{"uri":"device.{authid}.","match":"prefix","allow":["publish"]}]}]'
    wamp-operator.io/roles-with-attributes: '[{"name":"backend","permissions":[{"uri":"orders.","match":"prefix","allow":["call","register"]}]},{"name":"customer","permissions":[{"uri":"shop.{attribute:tenant}.","match":"prefix","allow":["publish"]}]},{"name":"device","permissions":[{"uri":"device.{authid}.","match":"prefix","allow":["publish"]}]}]'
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
  - name: device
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
#+ apiVersion: wamp-operator.io/v1alpha1
#+ kind: WampService
#+ metadata:
#+   name: orders
#+   namespace: test-1
#+ spec:
#+   clusterRef:
#+     name: demo
#+   enforcement: Override
#+   failover:
#+     failbackAfter: 30s
#+     finishWithin: 20s
#+     leaseDuration: 5s
#+     maxAttempts: 3
#+     returnWithin: 5s
#+     unreachableAfter: 3s
#+     unresponsiveAfter: 10s
#+   hold: 10s
#+   invoke: last
#+   procedures:
#+   - match: prefix
#+     uri: orders.
#+   realm: shop
#+   rotation: Cluster
#+   standbys: 1
