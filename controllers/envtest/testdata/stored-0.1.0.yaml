# The samples of the first release, and its resources with every field and limit, as an API server has stored them with that
# release's CRDs. managedFields are left out.
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: demo
  namespace: samples
  resourceVersion: "201"
  uid: ef08025b-1345-4979-945d-c48085ebd95e
spec:
  allowedNamespaces:
    from: Same
  drainTimeout: 20s
  listener:
    port: 8080
  monitoring:
    podMonitor: Auto
  networkPolicy:
    mode: Managed
  partitionPolicy: Available
  replicas: 3
  service:
    type: ClusterIP
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: realm1
  namespace: samples
  resourceVersion: "202"
  uid: b1ef02d1-f9f5-424a-9023-09ccf2f04eaa
spec:
  anonymous:
    role: guest
  clusterRef:
    name: demo
  realm: realm1
  roles:
  - name: guest
    permissions:
    - allow:
      - call
      - register
      - publish
      - subscribe
      match: prefix
      uri: com.
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: rotate
  namespace: samples
  resourceVersion: "203"
  uid: bee6d0eb-3840-475a-b886-9fd2ae6146e1
spec:
  clusterRef:
    name: demo
  enforcement: Require
  invoke: roundrobin
  match: exact
  realm: realm1
  rotation: Cluster
  standbys: 1
  uri: com.example.rotate
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: primary
  namespace: samples
  resourceVersion: "204"
  uid: 41ab2a71-2326-43bb-894d-46d1713b8058
spec:
  clusterRef:
    name: demo
  enforcement: Require
  invoke: first
  match: exact
  realm: realm1
  rotation: Cluster
  standbys: 2
  uri: com.example.primary
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: latest
  namespace: samples
  resourceVersion: "205"
  uid: bb890a28-097a-4daa-a147-27e5cc950f59
spec:
  clusterRef:
    name: demo
  enforcement: Require
  invoke: last
  match: exact
  realm: realm1
  rotation: Cluster
  standbys: 1
  uri: com.example.latest
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: any
  namespace: samples
  resourceVersion: "206"
  uid: 130f9e00-76fb-4859-9f44-88e44c75a07e
spec:
  clusterRef:
    name: demo
  enforcement: Require
  idempotent: true
  invoke: random
  match: exact
  realm: realm1
  rotation: Cluster
  standbys: 1
  uri: com.example.any
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: only
  namespace: samples
  resourceVersion: "207"
  uid: 3ba4d09c-4c9e-4392-9ba8-8dd42ca91d1e
spec:
  clusterRef:
    name: demo
  enforcement: Require
  hold: 5s
  invoke: single
  match: exact
  realm: realm1
  rotation: Cluster
  standbys: 0
  uri: com.example.only
status:
  observedGeneration: -1
---
apiVersion: v1
data:
  alice: b3BlbiBzZXNhbWU=
  bob: YSByaWRkbGUgaW4gdGhlIGRhcms=
  carol-server: VEQzdVh5RmRJWWtPaWJMQld2K2Mzam9qYnNYZ3kyNlp1bStKK1AvZ3ZyOD0=
  carol-stored: ZXhta3VPNVBuTzdlOEgyUWNSSTFqbnJlbTNTaW9VcUNmWmhQeURSUC9haz0=
kind: Secret
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  name: people
  namespace: samples
  resourceVersion: "208"
  uid: 0b1c22fa-e3fa-4d0e-9e79-af2b90056ace
type: Opaque
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: people
  namespace: samples
  resourceVersion: "209"
  uid: 938f10bd-745a-4ee0-b165-8880d1e0ae97
spec:
  clusterRef:
    name: demo
  principals:
  - authid: alice
    role: reader
    ticket:
      secretRef:
        key: alice
        name: people
  - authid: bob
    role: reader
    wampcra:
      secretRef:
        key: bob
        name: people
  - authid: carol
    role: author
    scram:
      iterations: 3
      kdf: argon2id13
      memory: 65536
      salt: wCGkpEsR0vp18PClI88jyA==
      serverKeyRef:
        key: carol-server
        name: people
      storedKeyRef:
        key: carol-stored
        name: people
  - authid: press
    cryptosign:
      publicKeys:
      - 2152f8d19b791d24453242e15f2eab6cb7cffa7b6a5ed30097960e069881db12
    role: author
  realm: com.example.people
  roles:
  - name: reader
    permissions:
    - allow:
      - call
      - subscribe
      match: prefix
      uri: com.example.
  - name: author
    permissions:
    - allow:
      - call
      - register
      - publish
      - subscribe
      match: prefix
      uri: com.example.
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: page
  namespace: samples
  resourceVersion: "210"
  uid: 0eb85e18-d240-44f6-bef0-3d9c08b0729e
spec:
  clusterRef:
    name: demo
  enforcement: Require
  invoke: roundrobin
  match: prefix
  realm: com.example.people
  rotation: Cluster
  standbys: 1
  uri: com.example.page.
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: print
  namespace: samples
  resourceVersion: "211"
  uid: e8da6bdb-3b9e-4a2b-a8fd-803f214bcada
spec:
  clusterRef:
    name: demo
  enforcement: Require
  invoke: first
  match: wildcard
  realm: com.example.people
  rotation: Cluster
  standbys: 1
  uri: com.example.article..print
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: plain
  namespace: limits
  resourceVersion: "213"
  uid: 7c3b8014-b098-4980-a90a-460f94328df2
spec:
  clusterRef:
    name: demo
  enforcement: Require
  invoke: single
  match: exact
  realm: realm1
  rotation: Cluster
  standbys: 1
  uri: com.example.add
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: one-component
  namespace: limits
  resourceVersion: "214"
  uid: 2141ecd5-a8c4-47f8-a912-4c61df041a44
spec:
  clusterRef:
    name: demo
    namespace: other
  enforcement: Override
  invoke: last
  match: exact
  realm: com.example.realm
  rotation: Cluster
  standbys: 0
  uri: add
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: like-reserved
  namespace: limits
  resourceVersion: "215"
  uid: 02657e47-fe34-49c8-bd7f-ff86fe4bce15
spec:
  clusterRef:
    name: demo
  enforcement: Require
  invoke: single
  match: exact
  realm: realm1
  rotation: Cluster
  standbys: 1
  uri: wampum.add-1_Ü!
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: prefix
  namespace: limits
  resourceVersion: "216"
  uid: 8c49e519-e7b6-4006-bd77-484c072c6df9
spec:
  clusterRef:
    name: demo
  enforcement: Require
  invoke: single
  match: prefix
  realm: realm1
  rotation: Cluster
  standbys: 1
  uri: com.example
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: prefix-of-whole-components
  namespace: limits
  resourceVersion: "217"
  uid: 752c7eb8-3509-4c6a-b42f-d8953934dc93
spec:
  clusterRef:
    name: demo
  enforcement: Require
  invoke: roundrobin
  match: prefix
  realm: realm1
  rotation: Cluster
  standbys: 1
  uri: com.example.
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: wildcard
  namespace: limits
  resourceVersion: "218"
  uid: 40cb7899-615e-42f3-bf08-fbc54625885b
spec:
  clusterRef:
    name: demo
  enforcement: Require
  invoke: single
  match: wildcard
  realm: realm1
  rotation: Cluster
  standbys: 1
  uri: com..add.
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: rotation-of-each-replica
  namespace: limits
  resourceVersion: "219"
  uid: f69e6a8a-3c0e-4869-9643-e7ad34afa54c
spec:
  clusterRef:
    name: demo
  enforcement: Require
  invoke: roundrobin
  match: exact
  realm: realm1
  rotation: Replica
  standbys: 1
  uri: com.example.add
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: sent-again-and-held-longest
  namespace: limits
  resourceVersion: "220"
  uid: c46e3fe7-b4c6-4529-af7e-a5113beda841
spec:
  clusterRef:
    name: demo
  enforcement: Require
  hold: 5m
  idempotent: true
  invoke: single
  match: prefix
  realm: realm1
  rotation: Cluster
  standbys: 1
  uri: com.example.
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: held-in-parts
  namespace: limits
  resourceVersion: "221"
  uid: 07c925b1-c198-4dee-827d-5fd97a46556b
spec:
  clusterRef:
    name: demo
  enforcement: Require
  hold: 1m30.5s
  idempotent: false
  invoke: single
  match: exact
  realm: realm1
  rotation: Cluster
  standbys: 1
  uri: com.example.add
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: not-held
  namespace: limits
  resourceVersion: "222"
  uid: fca1ba5c-2f85-4e9b-b2b9-7e506a1d40c6
spec:
  clusterRef:
    name: demo
  enforcement: Require
  hold: 0s
  invoke: single
  match: exact
  realm: realm1
  rotation: Cluster
  standbys: 1
  uri: com.example.add
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: shortest-timeout-least-concurrency
  namespace: limits
  resourceVersion: "223"
  uid: cd7dac51-8a69-42bb-9771-9de7ad8eb799
spec:
  clusterRef:
    name: demo
  concurrency: 1
  enforcement: Require
  invoke: single
  match: exact
  realm: realm1
  rotation: Cluster
  standbys: 1
  timeout: 1ms
  uri: com.example.add
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: longest-timeout-most-concurrency
  namespace: limits
  resourceVersion: "224"
  uid: d8492f71-13ca-4d79-a345-4acc8be336cb
spec:
  clusterRef:
    name: demo
  concurrency: 1000000
  enforcement: Require
  invoke: single
  match: prefix
  realm: realm1
  rotation: Cluster
  standbys: 1
  timeout: 24h
  uri: com.example.
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: nobody
  namespace: limits
  resourceVersion: "225"
  uid: aff8fc9a-4f75-41e9-980c-c201b97d6787
spec:
  clusterRef:
    name: demo
  realm: realm1
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: patterns
  namespace: limits
  resourceVersion: "226"
  uid: 3793ce78-bdc8-4df6-a7c7-beeecc2fcabf
spec:
  anonymous:
    role: guest
  clusterRef:
    name: demo
  realm: realm1
  roles:
  - name: guest
    permissions:
    - allow:
      - call
      - register
      - publish
      - subscribe
      match: prefix
      uri: ""
    - allow:
      - call
      match: prefix
      uri: com.example.
    - allow: []
      match: prefix
      uri: com.example.internal.
    - allow:
      - call
      match: prefix
      uri: com.exam
    - allow:
      - call
      match: exact
      uri: wamp.session.count
    - allow:
      - call
      match: wildcard
      uri: com..add
    - allow:
      - call
      match: wildcard
      uri: .example.
    - allow:
      - call
      - register
      disclose: Always
      match: prefix
      uri: com.named.
    - allow:
      - publish
      - disclose
      disclose: Always
      match: exact
      uri: com.named.news
    - allow:
      - subscribe
      - disclose
      disclose: Asked
      match: prefix
      uri: com.asked.
  - name: b.2_c-d
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: every-proof
  namespace: limits
  resourceVersion: "227"
  uid: 506f3659-c028-4523-b9df-d85046ee6cab
spec:
  authenticators:
  - methods:
    - anonymous
    - ticket
    procedure: com.example.authenticate
  - methods:
    - wampcra
    - cryptosign
    procedure: authenticate
    realm: com.example.people
    wampcra:
      iterations: 10000
      keyLength: 32
  clusterRef:
    name: demo
  principals:
  - authid: alice
    role: a
    scram:
      iterations: 1
      kdf: argon2id13
      memory: 8
      salt: c2FsdHNhbHQ=
      serverKeyRef:
        key: server
        name: s
      storedKeyRef:
        key: stored
        name: s
    ticket:
      secretRef:
        key: ticket
        name: s
    wampcra:
      secretRef:
        key: cra
        name: s
  - authid: bob@example.com
    certificate:
      fingerprints:
      - 545efb0a2192db8d43f118e9bf9aee081466e1ef36c708b96ee6f62dddad9122
      - 54:5E:FB:0A:21:92:DB:8D:43:F1:18:E9:BF:9A:EE:08:14:66:E1:EF:36:C7:08:B9:6E:E6:F6:2D:DD:AD:91:22
      names:
      - sensor-7.example.com
      - spiffe://example.com/sensor-7
      subjects:
      - CN=sensor-7,O=Example
    cryptosign:
      publicKeys:
      - 545efb0a2192db8d43f118e9bf9aee081466e1ef36c708b96ee6f62dddad9122
    role: b
    scram:
      iterations: 4096
      kdf: pbkdf2
      salt: c2FsdHNhbHQ=
      serverKeyRef:
        key: server
        name: s
      storedKeyRef:
        key: stored
        name: s
    wampcra:
      salted:
        iterations: 100
        keyLength: 32
        salt: salt123
      secretRef:
        key: bob
        name: s
  realm: realm1
  roles:
  - name: a
    trustLevel: 0
  - name: b
    permissions:
    - allow:
      - call
      - register
      - publish
      - subscribe
      - disclose
      match: prefix
      uri: ""
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: five-by-majority
  namespace: limits
  resourceVersion: "228"
  uid: 647655fd-5c6b-4f8b-90af-9d3c0615857b
spec:
  allowedNamespaces:
    from: Same
  drainTimeout: 20s
  listener:
    port: 8080
  monitoring:
    podMonitor: Auto
  networkPolicy:
    mode: Managed
  partitionPolicy: Majority
  replicas: 5
  service:
    type: ClusterIP
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: none-for-now
  namespace: limits
  resourceVersion: "229"
  uid: 398a8e06-35a9-47b5-89b5-eff7586b3478
spec:
  allowedNamespaces:
    from: Same
  drainTimeout: 20s
  listener:
    port: 8080
  monitoring:
    podMonitor: Auto
  networkPolicy:
    mode: Managed
  partitionPolicy: Available
  replicas: 0
  service:
    type: ClusterIP
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: every-option
  namespace: limits
  resourceVersion: "230"
  uid: bb86ad59-f9c4-4d71-b8f1-2057028e038a
spec:
  allowedNamespaces:
    from: Same
  drainTimeout: 20s
  limits:
    callsInFlight: 64
    connections: 0
    connectionsPerAddress: 100
    handshakeTimeout: 500ms
    keepAlive: 0s
    messageBurst: 5000
    messageSize: 65536
    messagesPerSecond: 1000
    outboundHard: 4Gi
    outboundSoft: 512Ki
    registrations: 10
    sessionsPerPrincipal: 3
    subscriptions: 10
    writeTimeout: 30s
  listener:
    longPoll:
      idleTimeout: 5m
      path: /wamp/lp
      pollTimeout: 1m30s
    port: 8443
    proxyProtocol:
      trustedSources:
      - 10.0.0.0/8
      - 2001:db8::/32
      - 192.0.2.7
    tls:
      clientAuth: Require
      clientCA:
        configMapName: clients
        key: bundle.pem
      secretName: demo-tls
    webSocket:
      allowedOrigins:
      - https://app.example.com
      - https://*.example.com:8443
      - "null"
      - '*'
      - chrome-extension://abcdef
      compression:
        contextTakeover: true
        level: 9
        minSize: 1Ki
  monitoring:
    podMonitor: Auto
  networkPolicy:
    mode: Managed
  partitionPolicy: Available
  replicas: 3
  service:
    sessionAffinity: ClientIP
    type: ClusterIP
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: bare-options
  namespace: limits
  resourceVersion: "231"
  uid: dea6b2de-337c-4f1e-b500-adba9f22d714
spec:
  allowedNamespaces:
    from: Same
  drainTimeout: 20s
  limits: {}
  listener:
    longPoll: {}
    port: 8080
    tls:
      clientCA:
        key: ca.crt
        secretName: clients
      secretName: demo-tls
    webSocket:
      compression: {}
  monitoring:
    podMonitor: Auto
  networkPolicy:
    mode: Managed
  partitionPolicy: Available
  replicas: 3
  service:
    type: ClusterIP
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: load-balanced
  namespace: limits
  resourceVersion: "232"
  uid: 9f9f6ac0-d483-41f9-9ba2-73a72a2d96a9
spec:
  allowedNamespaces:
    from: Same
  drainTimeout: 20s
  listener:
    port: 8080
  monitoring:
    podMonitor: Auto
  networkPolicy:
    mode: Managed
  partitionPolicy: Available
  replicas: 3
  service:
    externalTrafficPolicy: Local
    ipFamilies:
    - IPv6
    - IPv4
    ipFamilyPolicy: PreferDualStack
    loadBalancerClass: example.com/internal
    type: LoadBalancer
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: one-family
  namespace: limits
  resourceVersion: "233"
  uid: cdbd209d-951f-4e63-a470-1e3596504e63
spec:
  allowedNamespaces:
    from: Same
  drainTimeout: 20s
  listener:
    port: 8080
  monitoring:
    podMonitor: Auto
  networkPolicy:
    mode: Managed
  partitionPolicy: Available
  replicas: 3
  service:
    externalTrafficPolicy: Cluster
    ipFamilies:
    - IPv6
    ipFamilyPolicy: SingleStack
    nodePort: 30080
    type: NodePort
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: family-alone
  namespace: limits
  resourceVersion: "234"
  uid: 254a6fc8-ab47-4b0c-8e09-5855bbc9d122
spec:
  allowedNamespaces:
    from: Same
  drainTimeout: 20s
  listener:
    port: 8080
  monitoring:
    podMonitor: Auto
  networkPolicy:
    mode: Managed
  partitionPolicy: Available
  replicas: 3
  service:
    ipFamilies:
    - IPv4
    type: ClusterIP
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: certified
  namespace: limits
  resourceVersion: "235"
  uid: 6eceb18b-5989-4403-a836-8d770b6ddfe3
spec:
  allowedNamespaces:
    from: Same
  drainTimeout: 20s
  listener:
    port: 8080
    tls:
      certificate:
        dnsNames:
        - wamp.example.com
        - '*.wamp.example.com'
        duration: 2160h
        issuerRef:
          group: cert-manager.io
          kind: ClusterIssuer
          name: letsencrypt
        serviceNames: Omit
  monitoring:
    podMonitor: Auto
  networkPolicy:
    mode: Managed
  partitionPolicy: Available
  replicas: 3
  service:
    type: ClusterIP
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: certified-in-short
  namespace: limits
  resourceVersion: "236"
  uid: 9a39d441-2ec0-48dc-87d5-47977b6f8d01
spec:
  allowedNamespaces:
    from: Same
  drainTimeout: 20s
  listener:
    port: 8080
    tls:
      certificate:
        issuerRef:
          group: cert-manager.io
          kind: Issuer
          name: ours
        serviceNames: Include
  monitoring:
    podMonitor: Auto
  networkPolicy:
    mode: Managed
  partitionPolicy: Available
  replicas: 3
  service:
    type: ClusterIP
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: closed-and-watched
  namespace: limits
  resourceVersion: "237"
  uid: 1b0a4496-fed4-45cd-8e65-c735a034b3a6
spec:
  allowedNamespaces:
    from: Same
  drainTimeout: 20s
  listener:
    port: 8080
  monitoring:
    interval: 15s
    labels:
      release: prometheus
    podMonitor: Auto
  networkPolicy:
    clients:
    - namespaceSelector:
        matchLabels:
          team: shop
      podSelector:
        matchExpressions:
        - key: wamp
          operator: Exists
    - ipBlock:
        cidr: 2001:db8::/32
        except:
        - 2001:db8:1::/48
    mode: Managed
    monitoring:
    - namespaceSelector: {}
  partitionPolicy: Available
  replicas: 3
  service:
    type: ClusterIP
status:
  observedGeneration: -1
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata:
  creationTimestamp: "2027-01-05T14:02:18Z"
  generation: 1
  name: open-and-unwatched
  namespace: limits
  resourceVersion: "238"
  uid: 6420ff45-7b41-42ff-9519-9f03600060dc
spec:
  allowedNamespaces:
    from: Same
  drainTimeout: 20s
  listener:
    port: 8080
  monitoring:
    podMonitor: None
  networkPolicy:
    mode: None
  partitionPolicy: Available
  replicas: 3
  service:
    type: ClusterIP
status:
  observedGeneration: -1
