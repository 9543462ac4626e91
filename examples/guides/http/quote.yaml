apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: demo}
spec:
  egress:
    allow:
    - {host: localhost, ports: [9000]}   # on Kubernetes, such as "*.shop.svc"
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: quote}
spec:
  clusterRef: {name: demo}
  realm: realm1
  uri: com.prices.quote
  invoke: roundrobin
  idempotent: true
  http:
    url: http://localhost:9000/quote
