# A service with a hot standby; see docs/failover.md. Without Kubernetes:
#
#   wamp-router dev -f config/samples/failover
#   wamp register com.example.charge --realm billing --invoke first --value 0 --address 'ws://localhost:8080/ws?instance=billing-0'
#   wamp register com.example.charge --realm billing --invoke first --value 1 --address 'ws://localhost:8090/ws?instance=billing-1'
#   wamp switchover com.example.charge --realm billing --to billing-1
#
# Then freeze billing-1 with Ctrl-Z, and this is answered by billing-0:
#
#   wamp call com.example.charge --realm billing
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata:
  name: billing
spec:
  clusterRef:
    name: demo
  realm: billing
  anonymous:
    role: guest
  roles:
  - name: guest
    permissions:
    - uri: com.
      match: prefix
      allow: [call, register]
    - uri: wamp.registration.get_active
      allow: [call]
    - uri: wamp.registration.on_active
      allow: [subscribe]
    - uri: wamp.registration.switchover # in production, for administrators only
      allow: [call]
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata:
  name: billing
spec:
  clusterRef:
    name: demo
  realm: billing
  invoke: first
  procedures: # they have one active instance
  - uri: com.example.charge
    idempotent: true # the open calls of a silent callee go to the standby
  - uri: com.example.refund
  failover:
    unresponsiveAfter: 2s # longer than any handler blocks its process
    maxAttempts: 2
    returnWithin: 10s # a rollout of the routers does not change the active callee
    prefer: [billing-0, billing-1]
