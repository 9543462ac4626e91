admin:
  listen: :9090
  tokenFile: /etc/wamp/admin/token
apiVersion: wamp-operator.io/v1alpha1
cluster:
  advertise: 10.0.0.1
  gossip: :7946
  join:
  - demo-peers
  keyFile: /etc/wamp/gossip/key
  linkTimeout: 4s
  links: :7947
  name: default/demo
  replica: demo-0
documents:
- /etc/wamp/documents
drainDelay: 5s
drainTimeout: 20s
eventLoop: Enabled
kind: RouterConfiguration
limits:
  callMemory: 32Mi
  callsInFlight: 65536
  connections: 50000
  connectionsPerAddress: 100
  handshakeSize: 64Ki
  handshakeTimeout: 10s
  keepAlive: 30s
  memory: 1Gi
  messageBurst: 200
  messageSize: 16Mi
  messagesPerSecond: 100
  outboundHard: 64Mi
  outboundSoft: 1Mi
  rateExempt:
    roles:
    - realm: shop
      role: backend
  registrations: 10000
  sessionsPerPrincipal: 10
  subscriptions: 10000
  uriComponents: 128
  uriLength: 4096
  writeTimeout: 10s
listen: :8080
longPoll:
  idleTimeout: 30s
  path: /longpoll
  pollTimeout: 10s
proxyProtocol:
  trustedSources:
  - 192.0.2.0/28
tls:
  certFile: /etc/wamp/tls/tls.crt
  clientAuth: Require
  clientCAFile: /etc/wamp/client-ca/ca.crt
  keyFile: /etc/wamp/tls/tls.key
tracing:
  endpoint: http://otel-collector.observability:4317
  samplingRatePerMillion: 1000
trustedProxies:
- 192.0.2.16/28
unixSocket:
  mode: "0660"
  path: /run/wamp.sock
webSocket:
  allowedOrigins:
  - https://app.example.com
  compression:
    contextTakeover: true
    level: 6
    minSize: "256"
