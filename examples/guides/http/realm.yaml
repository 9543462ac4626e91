apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: shop}
spec:
  clusterRef: {name: demo}
  realm: realm1
  http: {}
  anonymous: {role: visitor}
  principals:
  - {authid: billing, role: backend, ticket: {secretRef: {name: shop, key: billing}}}
  roles:
  - name: visitor
    permissions: [{uri: com.prices., match: prefix, allow: [call]}]
  - name: backend
    permissions: [{uri: com., match: prefix, allow: [call, register, publish, subscribe]}]
---
apiVersion: v1
kind: Secret
metadata: {name: shop}
stringData: {billing: demo-ticket}
