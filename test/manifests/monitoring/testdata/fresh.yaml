# The realm, webhook and procedure that the series of the alerts' tests name. No event is published.
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: r}
spec:
  clusterRef: {name: demo}
  realm: r
  anonymous: {role: guest}
  roles:
  - name: guest
    permissions: [{uri: p, allow: [call, register]}]
  webhooks:
  - {name: w, uri: t, url: "http://localhost:9000/"}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: p}
spec:
  clusterRef: {name: demo}
  realm: r
  uri: p
  invoke: roundrobin
  scalesToZero: true
  hold: 1m
  concurrency: 1
  queue: {}
  latencyTarget: 1s
