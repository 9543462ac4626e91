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
    - {uri: wamp.service.on_active, allow: [subscribe]}
    - {uri: wamp.subscription.get_events, allow: [call]} # for the followers
    # For the command wamp. In production, give these to administrators only.
    - {uri: wamp., match: prefix, allow: [call, subscribe]}
    - {uri: wamp.registration.switchover, allow: [call]}
  eventHistory:
  - {uri: com.example.greeting, limit: 1000}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: greeter}
spec:
  clusterRef: {name: example}
  realm: realm1
  invoke: first           # one instance is active, the others stand by
  standbys: 1
  timeout: 30s
  procedures:
  - {uri: com.example.greet, idempotent: true} # a call that is lost with its instance goes to the standby
  failover:
    unresponsiveAfter: 5s # a frozen instance is replaced
    leaseDuration: 2s     # after a crash, the standby waits about this long; block the event loop for less than half of it
