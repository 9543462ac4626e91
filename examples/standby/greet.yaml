apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: greet}
spec:
  clusterRef: {name: demo}
  realm: realm1
  uri: com.example.greet
  invoke: first      # one callee is active, the others stand by
  failover: {}       # routers elect the active callee, and disconnect one that freezes or loses its node
  timeout: 30s
  idempotent: true   # a call that is lost with its callee goes to the standby
