apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: shop}
spec:
  replicas: 3 # in place of rlinks
  # Without counterpart: the path / (static). Any web server can serve it.
  listener:
    port: 8443 # Clients of port 9000 connect here too.
    # All clients need TLS here.
    # Create the Secret from your files:
    #   kubectl create secret tls shop-tls --cert server.crt --key server.key
    tls: {secretName: shop-tls}
    webSocket: {allowedOrigins: ['https://shop.example.com'], compression: {}}
    longPoll: {path: /lp}
  # A silent client is disconnected after three times keepAlive, which is auto_ping_interval plus
  # auto_ping_timeout.
  limits: {keepAlive: 13.333s}
  # For clients outside of the Kubernetes cluster add: service: {type: LoadBalancer}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: shop}
spec:
  clusterRef: {name: shop}
  realm: shop
  dialect: Crossbar # the answers of Crossbar.io, where they differ from WAMP
  anonymous: {role: web}
  principals:
  - authid: stock
    role: backend
    wampcra: {secretRef: {name: shop-people, key: stock}}
  - authid: peter
    role: backend
    wampcra: {secretRef: {name: shop-people, key: peter}, salted: {salt: salt123, iterations: 100, keyLength: 16}}
  - authid: carol
    role: backend
    scram:
      kdf: argon2id-13
      salt: rMqkb8+aa9HdSztfPT9dOw==
      iterations: 4096
      memory: 512
      storedKeyRef: {name: shop-people, key: carol-stored}
      serverKeyRef: {name: shop-people, key: carol-server}
  - authid: billing
    role: backend
    ticket: {secretRef: {name: shop-people, key: billing}}
  - authid: till-7
    role: device
    cryptosign: {publicKeys: [545efb0a2192db8d43f118e9bf9aee081466e1ef36c708b96ee6f62dddad9122]}
  # was the component shop.Prices, and is now a client with this ticket
  - authid: prices
    role: backend
    ticket: {secretRef: {name: shop-people, key: prices}}
  authenticators:
  - {methods: [ticket], procedure: com.shop.authenticate, realm: people}
  roles:
  - name: web
    permissions:
    - {uri: com.shop.catalogue., match: prefix, allow: [call, subscribe]}
    - {uri: com.shop..stock, match: wildcard, allow: [subscribe]}
  - name: device
    # As in Crossbar.io, an exact permission denies the longer URIs that begin with it.
    permissions:
    - {uri: com.shop.till., match: prefix, allow: [call, register, publish, subscribe], disclose: Always}
    - {uri: com.shop.till.reset, allow: [register]}
    - {uri: com.shop.till.reset, match: prefix, allow: []}
  - name: backend
    permissions:
    - {uri: "", match: prefix, allow: [call, register, publish, subscribe], disclose: Always}
  - name: trusted
    permissions:
    - {uri: "", match: prefix, allow: [call, register, publish, subscribe]}
  eventHistory:
  - {uri: com.shop.price, limit: 100}
  # Without counterpart: uri_check.
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: people}
spec:
  clusterRef: {name: shop}
  realm: people
  principals:
  # registers the procedures that decide who may join
  - authid: authenticator
    role: authenticator
    ticket: {secretRef: {name: shop-people, key: authenticator}}
  roles:
  - name: authenticator
    permissions:
    - {uri: com.shop.authenticate, allow: [register]}
---
apiVersion: v1
kind: Secret
metadata: {name: shop-people}
stringData:
  authenticator: RU2WK27KN2FRQCTZWWJ7XKSPHE
  billing: a long one that nobody guesses
  carol-server: 1f03aab1c2d3e4f5061728394a5b6c7d8e9fa0b1c2d3e4f5061728394a5b6c7d
  carol-stored: 4b9c7ea1d2f3b4c5d6e7f8091a2b3c4d5e6f708192a3b4c5d6e7f8091a2b3c4d
  peter: prq7+YkJ1/KlW1X0YczMHw==
  prices: AUT774NAGXTK3VJY75P74MWU22
  stock: another long one
