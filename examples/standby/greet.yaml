apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: greet}
spec:
  clusterRef: {name: demo}
  realm: realm1
  uri: com.example.greet
  invoke: first      # one callee is active, the others stand by
  failover: {}       # routers disconnect a callee within seconds if its node is lost
  timeout: 30s
  hold: 10s          # calls wait while the callees reconnect
  idempotent: true   # a call that is lost with its callee goes to the standby
