apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: example}
---
# Every client that reaches the routers can join. See docs/authentication.md before you expose them.
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: example}
spec:
  clusterRef: {name: example}
  realm: realm1
  anonymous: {role: guest}
  roles:
  - name: guest
    permissions:
    - {uri: com.example., match: prefix, allow: [call, register, publish, subscribe]}
    - {uri: wamp.registration.on_active, allow: [subscribe]}
    - {uri: wamp.registration.get_active, allow: [call]}
    - {uri: wamp.registration.switchover, allow: [call]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: greet}
spec:
  clusterRef: {name: example}
  realm: realm1
  uri: com.example.greet
  invoke: first       # one callee is active, the others stand by
  standbys: 1
  hold: 5s            # calls wait up to this long while there is no callee
  idempotent: true    # a call that is lost with its callee goes to the standby
  failover:
    returnWithin: 5s  # the active callee keeps its place when its router is replaced
