# The five invocation policies. Callees register these URIs with the same policy.
# failover: {} disconnects a callee whose node is lost after 3 s.

# Every call goes to the callee that registered next after the one before.
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  name: rotate
spec:
  clusterRef:
    name: demo
  realm: realm1
  uri: com.example.rotate
  invoke: roundrobin
  failover: {}
  rotation: Cluster # one for all replicas; with Replica each has its own, which is a hop less
---
# The callee that registered first gets all calls; the others are hot standbys.
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  name: primary
spec:
  clusterRef:
    name: demo
  realm: realm1
  uri: com.example.primary
  invoke: first
  failover: {}
  standbys: 2
  timeout: 30s # ends a call that its callee does not answer
---
# The callee that registered last takes over from the others.
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  name: latest
spec:
  clusterRef:
    name: demo
  realm: realm1
  uri: com.example.latest
  invoke: last
  failover: {}
---
# Any callee will do, and a call may be executed twice: when its callee dies it goes to another one.
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  name: any
spec:
  clusterRef:
    name: demo
  realm: realm1
  uri: com.example.any
  invoke: random
  failover: {}
  idempotent: true
  concurrency: 100 # open calls at each callee
  queue:
    timeout: 5s # further calls wait for this long, and are then refused
---
# One callee in the whole cluster; a second one is refused. While it restarts, calls wait for it.
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  name: only
spec:
  clusterRef:
    name: demo
  realm: realm1
  uri: com.example.only
  invoke: single
  hold: 5s
  standbys: 0
