apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: greetings}
spec:
  clusterRef: {name: demo}
  realm: realm1
  anonymous: {role: guest}
  roles:
  - name: guest
    permissions:
    - {uri: com.example., match: prefix, allow: [publish, subscribe]}
  eventHistory:   # optional: lets subscribers catch up
  - {uri: com.example.greeting, limit: 5000}
