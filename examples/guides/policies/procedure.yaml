apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: who}
spec:
  clusterRef: {name: demo}
  realm: realm1
  uri: com.example.who
  invoke: roundrobin
