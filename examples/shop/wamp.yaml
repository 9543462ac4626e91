apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: shop}
spec: {replicas: 3}
---
# Every client that reaches the routers can join. ../production.yaml shows log-ins and TLS.
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: shop}
spec:
  clusterRef: {name: shop}
  realm: realm1
  anonymous: {role: guest}
  principals: # the customers of the page. Callees learn the tenant, and a client cannot choose it
  - {authid: ann, role: customer, ticket: {secretRef: {name: shop-customers, key: ann}}, attributes: {values: {tenant: acme}}}
  - {authid: bob, role: customer, ticket: {secretRef: {name: shop-customers, key: bob}}, attributes: {values: {tenant: globex}}}
  roles:
  - name: customer
    permissions:
    - {uri: com.shop., match: prefix, allow: [call, publish, subscribe], disclose: Always}
  - name: guest
    permissions:
    - {uri: com.shop., match: prefix, allow: [call, register, publish, subscribe]}
    - {uri: wamp., match: prefix, allow: [call, subscribe]} # for the command wamp
  eventHistory:
  - {uri: com.shop.news., match: prefix, limit: 5000}
---
apiVersion: v1
kind: Secret
metadata: {name: shop-customers}
stringData: {ann: demo-ticket-of-ann, bob: demo-ticket-of-bob}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: orders}
spec:
  clusterRef: {name: shop}
  realm: realm1
  invoke: first # one instance is active, the other stands by
  procedures:
  - {uri: com.shop.orders., match: prefix}
  - {uri: com.shop.orders.get, idempotent: true}
  - {uri: com.shop.orders.report, duringHandover: Overlap} # only reads, so it may finish beside the successor
  - {uri: com.shop.orders.watch, duringHandover: End} # is endless, and callers open it again
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: stock}
spec:
  clusterRef: {name: shop}
  realm: realm1
  invoke: roundrobin # all instances get calls, and one of them runs the job
  concurrency: 100 # open calls of each procedure at each instance
  queue: {timeout: 5s} # further calls wait for this long, and are then refused
  procedures:
  - {uri: com.shop.stock., match: prefix}
  - {uri: com.shop.stock.price, idempotent: true}
  - {uri: com.shop.stock.catalog, concurrency: 4}
