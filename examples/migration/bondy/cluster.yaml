# wamp-router convert does not read bondy.conf. This WampCluster is its equivalent.
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: shop}
spec:
  replicas: 3                          # in place of cluster.*
  listener:
    port: 18083                        # WebSocket and RawSocket: tills connect here too
    tls: {secretName: shop-tls}
    webSocket: {allowedOrigins: [https://shop.example.com]}
  limits: {messageSize: 1Mi}
  service: {type: LoadBalancer}
