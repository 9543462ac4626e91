apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: app}
spec:
  clusterRef: {name: demo}
  realm: realm1
  http: {}
  anonymous: {role: visitor}
  authenticators:
  - {methods: [ticket], procedure: com.auth.check}
  principals:
  - {authid: backend, role: backend, ticket: {secretRef: {name: app, key: backend}}}
  roles:
  - name: visitor
    permissions:
    - {uri: com.auth.login, allow: [call]}
  - name: user
    permissions:
    - {uri: com.auth.logout, allow: [call]}
    - {uri: com.chat., match: prefix, allow: [call, subscribe], disclose: Always}
    - {uri: "user.{authid}.", match: prefix, allow: [register]}
  - name: backend
    permissions:
    - {uri: com., match: prefix, allow: [register, publish]}
    - {uri: user., match: prefix, allow: [call]}
---
apiVersion: v1
kind: Secret
metadata: {name: app}
stringData: {backend: demo-ticket}
