apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: demo}
spec:
  egress:
    allow:
    - {host: localhost, ports: [9000]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: shop}
spec:
  clusterRef: {name: demo}
  realm: realm1
  anonymous: {role: guest}
  roles:
  - name: guest
    permissions: [{uri: com.example.orders., match: prefix, allow: [publish]}]
  webhooks:
  - name: orders
    uri: com.example.orders.
    match: prefix
    url: http://localhost:9000/orders
