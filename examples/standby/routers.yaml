apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: demo}
spec:
  replicas: 3
---
# Every client that reaches the routers can join. See docs/authentication.md before you expose them.
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: demo}
  realm: realm1
  anonymous: {role: guest}
  roles:
  - name: guest
    permissions:
    - {uri: com.example., match: prefix, allow: [call, register]}
    # With these two, the callees can print which of them is active.
    - {uri: wamp.registration.get_active, allow: [call]}
    - {uri: wamp.registration.on_active, allow: [subscribe]}
