# Only for development: with this unresponsiveAfter, routers are slow to notice a frozen process.
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: greeter}
spec:
  clusterRef: {name: demo}
  realm: realm1
  invoke: roundrobin
  procedures: [{uri: com.example.greet}]
  failover: {unresponsiveAfter: 1h}
