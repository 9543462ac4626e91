# A complete setup for production; docs/production.md explains it and creates the two Secrets.
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: example}
spec:
  replicas: 3 # on three nodes, so that a majority survives the loss of one
  drainDelay: 5s # a proxy sends requests to a stopping router for some seconds; a load balancer may need 30s
  listener:
    tls: {secretName: example-tls}
  pod:
    resources:
      requests: {cpu: 500m, memory: 256Mi}
      limits: {memory: 1Gi} # no CPU limit: a throttled router slows down all its clients
  limits:
    messageSize: 1Mi # the client packages learn this limit, so a larger result fails only its call
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: example}
spec:
  clusterRef: {name: example}
  realm: realm1
  principals:
  - {authid: greeter, role: service, ticket: {secretRef: {name: example-tickets, key: greeter}}}
  - {authid: web, role: caller, ticket: {secretRef: {name: example-tickets, key: web}}}
  - {authid: admin, role: admin, ticket: {secretRef: {name: example-tickets, key: admin}}}
  roles:
  - name: service
    permissions:
    - {uri: com.example., match: prefix, allow: [register, call, publish, subscribe]}
    - {uri: wamp.service.on_active, allow: [subscribe]}
  - name: caller
    permissions:
    - {uri: com.example., match: prefix, allow: [call, subscribe]}
  - name: admin # for the commands wamp and kubectl wamp: switchover, rebalance, callees, top and others
    permissions:
    - {uri: wamp., match: prefix, allow: [call, subscribe]}
    - {uri: com.example., match: prefix, allow: [call, subscribe]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: greeter}
spec:
  clusterRef: {name: example}
  realm: realm1
  invoke: first
  timeout: 30s
  outlierDetection: {} # replaces an instance whose handlers have hung for that long
  procedures:
  - {uri: com.example., match: prefix}
  - {uri: com.example.greet, idempotent: true}
  failover:
    unresponsiveAfter: 5s # replaces a frozen instance; longer than any handler blocks
    leaseDuration: 5s     # if the active instance holds a lease and is lost, the standby waits about this long
