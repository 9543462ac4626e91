apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: chat}
spec:
  clusterRef: {name: demo}
  realm: realm1
  invoke: roundrobin
  timeout: 30s   # the longest wait for the next item
  procedures:
  - {uri: com.example.chat, duringHandover: Overlap}
