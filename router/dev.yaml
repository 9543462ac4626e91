# What `wamp-router dev` serves when no manifest is given: one realm in which everybody may do
# everything.
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata:
  name: realm1
spec:
  clusterRef:
    name: dev
  realm: realm1
  anonymous:
    role: anonymous
  http: {}
  roles:
    - name: anonymous
      permissions:
        - uri: ""
          match: prefix
          allow: [call, register, publish, subscribe, disclose]
  # So that subscribers can catch up after a reconnect, as the followers of examples/ do.
  eventHistory:
    - {uri: com.example.greeting, limit: 1000}
