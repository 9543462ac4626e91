apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: builds}
spec:
  clusterRef: {name: demo}
  realm: realm1
  http: {}
  anonymous: {role: reader}
  principals:
  - authid: github
    role: sender
    http:
      signatures:
      - scheme: GitHub
        action: publish
        uri: com.example.pushes
        secretRef: {name: hooks, key: github}
  roles:
  - name: sender
    permissions: [{uri: com.example.pushes, allow: [publish]}]
  - name: reader
    permissions: [{uri: com.example.pushes, allow: [subscribe]}]
---
apiVersion: v1
kind: Secret
metadata: {name: hooks}
stringData: {github: demo-secret}
