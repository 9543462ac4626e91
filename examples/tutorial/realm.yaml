apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: tutorial}
spec:
  clusterRef: {name: tutorial}
  realm: realm1
  principals:
  - authid: greeter
    role: service
    ticket: {secretRef: {name: tutorial-tickets, key: greeter}}
  - authid: web
    role: caller
    ticket: {secretRef: {name: tutorial-tickets, key: web}}
  roles:
  - name: service
    permissions:
    - {uri: com.example., match: prefix, allow: [register]}
  - name: caller
    permissions:
    - {uri: com.example., match: prefix, allow: [call]}
