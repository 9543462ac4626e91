# Patterns: callees that register {match: prefix} or {match: wildcard} take the calls of every URI
# that fits and that nobody has registered as it stands.

# com.example.page.index, com.example.page.news.today and so on.
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  name: page
spec:
  clusterRef:
    name: demo
  realm: com.example.people
  uri: com.example.page.
  match: prefix
  invoke: roundrobin
  failover: {}
---
# com.example.article.17.print, and article.18, but not article.17.draft.print.
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  name: print
spec:
  clusterRef:
    name: demo
  realm: com.example.people
  uri: com.example.article..print
  match: wildcard
  invoke: first
  failover: {}
