apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: shop}
# Without counterpart: debug, mem_stats_log_sec.
spec:
  replicas: 3
  listener:
    port: 8080 # Clients of port 8081 connect here too.
    webSocket: {allowedOrigins: ["*"]} # pages of all sites, as before
  limits: {keepAlive: 30s}
  # For clients outside of the Kubernetes cluster add: service: {type: LoadBalancer}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: shop}
spec:
  clusterRef: {name: shop}
  realm: shop
  anonymous: {role: anonymous}
  roles:
  - name: anonymous
    permissions:
    - {uri: "", match: prefix, allow: [call, register, publish, subscribe, disclose]}
    - {uri: wamp.session.kill, match: prefix, allow: []} # enable_meta_kill: false
    - {uri: wamp.registration.remove_callee, allow: []} # not in nexus
    - {uri: wamp.session.rebalance, allow: []}
    - {uri: wamp.registration.switchover, allow: []}
    - {uri: wamp.registration.find_callees, allow: []}
    - {uri: wamp.subscription.remove_subscriber, allow: []}
  eventHistory:
  - {uri: com.shop.price, limit: 100}
  - {uri: com.shop.stock., match: prefix, limit: 500}
  # Without counterpart: enable_meta_modify, meta_include_session_details, strict_uri.
