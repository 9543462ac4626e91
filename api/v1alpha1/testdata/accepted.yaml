# Documents at the edge of what makes sense.
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: plain}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.example.add}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: traced}
spec: {tracing: {endpoint: "http://otel-collector.observability:4317", samplingRatePerMillion: 1000}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: web-logins}
spec:
  clusterRef: {name: demo}
  realm: web
  authenticators: [{methods: [ticket], procedure: com.login, cookie: sessionid}]
  tokens: [{issuer: "http://localhost:8180/realms/shop", audience: wamp, roleClaim: role, keysRef: {name: issuer, key: keys}}]
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: authorized}
spec: {clusterRef: {name: demo}, realm: realm1, roles: [{name: a, authorizer: {procedure: com.example.authorize, realm: backend}}]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: tokens}
spec:
  clusterRef: {name: demo}
  realm: realm1
  roles: [{name: backend}, {name: member}]
  principals:
  - {authid: billing, role: backend, serviceAccount: {name: billing}, attributes: {values: {tenant: acme, key: ""}}}
  - {authid: reports, role: backend, serviceAccount: {name: reports, namespace: analytics}}
  tokens:
  - {issuer: "https://login.example.com/realms/shop", audience: wamp, authidClaim: email, roleClaim: realm_access.roles, role: member, cookie: session}
  - {issuer: "https://accounts.example.org:8443", audience: wamp, role: member, keysRef: {name: keys, key: jwks.json}, authidPrefix: "staff:", attributes: {claims: {tenant: org.id, key: k}}}
  authenticators:
  - {methods: [ticket], procedure: com.example.authenticate, attributes: {fields: {tenant: extra.tenant, key: k}}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: one-component}
spec: {clusterRef: {name: demo, namespace: other}, realm: com.example.realm, uri: add, invoke: last, enforcement: Override, standbys: 0}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: like-reserved}
spec: {clusterRef: {name: demo}, realm: realm1, uri: wampum.add-1_Ü!}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: prefix}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.example, match: prefix}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: prefix-of-whole-components}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.example., match: prefix, invoke: roundrobin}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: wildcard}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com..add., match: wildcard}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: rotation-of-each-replica}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.example.add, invoke: roundrobin, rotation: Replica}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: sent-again-and-held-longest}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.example., match: prefix, idempotent: true, hold: 5m}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: held-in-parts}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.example.add, rotation: Cluster, idempotent: false, hold: 1m30.5s}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: not-held}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.example.add, hold: 0s}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: shortest-timeout-least-concurrency}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.example.add, timeout: 1ms, latencyTarget: 1ms, concurrency: 1}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: longest-timeout-most-concurrency}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.example., match: prefix, timeout: 24h, latencyTarget: 24h, concurrency: 1000000}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: nobody}
spec: {clusterRef: {name: demo}, realm: realm1}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: from-crossbar}
spec: {clusterRef: {name: demo}, realm: realm1, dialect: Crossbar}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: patterns}
spec:
  clusterRef: {name: demo}
  realm: realm1
  anonymous: {role: guest}
  roles:
  - name: guest
    permissions:
    - {uri: "", match: prefix, allow: [call, register, publish, subscribe]}
    - {uri: com.example., match: prefix, allow: [call]}
    - {uri: com.example.internal., match: prefix, allow: []}
    - {uri: com.exam, match: prefix, allow: [call]}
    - {uri: wamp.session.count, allow: [call]}
    - {uri: com..add, match: wildcard, allow: [call]}
    - {uri: .example., match: wildcard, allow: [call]}
    - {uri: com.named., match: prefix, allow: [call, register], disclose: Always}
    - {uri: com.named.news, allow: [publish, disclose], disclose: Always}
    - {uri: com.asked., match: prefix, allow: [subscribe, disclose], disclose: Asked}
  - name: b.2_c-d
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: every-proof}
spec:
  clusterRef: {name: demo}
  realm: realm1
  roles:
  - {name: a, trustLevel: 0}
  - name: b
    permissions:
    - {uri: "", match: prefix, allow: [call, register, publish, subscribe, disclose]}
  principals:
  - authid: alice
    role: a
    ticket: {secretRef: {name: s, key: ticket}}
    wampcra: {secretRef: {name: s, key: cra}}
    scram:
      {salt: c2FsdHNhbHQ=, iterations: 1, memory: 8, storedKeyRef: {name: s, key: stored}, serverKeyRef: {name: s, key: server}}
  - authid: bob@example.com
    role: b
    wampcra: {secretRef: {name: s, key: bob}, salted: {salt: salt123, iterations: 100}}
    scram:
      {kdf: pbkdf2, salt: c2FsdHNhbHQ=, iterations: 4096, storedKeyRef: {name: s, key: stored}, serverKeyRef: {name: s, key: server}}
    cryptosign: {publicKeys: [545efb0a2192db8d43f118e9bf9aee081466e1ef36c708b96ee6f62dddad9122]}
    certificate:
      fingerprints:
      - 545efb0a2192db8d43f118e9bf9aee081466e1ef36c708b96ee6f62dddad9122
      - 54:5E:FB:0A:21:92:DB:8D:43:F1:18:E9:BF:9A:EE:08:14:66:E1:EF:36:C7:08:B9:6E:E6:F6:2D:DD:AD:91:22
      subjects: ["CN=sensor-7,O=Example"]
      names: [sensor-7.example.com, "spiffe://example.com/sensor-7"]
  authenticators:
  - {methods: [anonymous, ticket], procedure: com.example.authenticate}
  - {methods: [wampcra, cryptosign], procedure: authenticate, realm: com.example.people, wampcra: {iterations: 10000}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: five-by-majority}
spec: {replicas: 5, partitionPolicy: Majority}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: two-on-all-sides}
spec: {replicas: 2, partitionPolicy: AllSides}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: two-by-majority}
spec: {replicas: 2, partitionPolicy: Majority}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: two-from-a-backup}
spec: {replicas: 2, partitionPolicy: Available}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: with-realm-limits}
spec: {realmLimits: [{realm: "*", sessions: 1000, memory: 16Mi}, {realm: shop, memory: 1.5Gi}]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: ids-per-session}
spec: {clusterRef: {name: demo}, realm: realm1, ids: PerSession}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: no-moves}
spec: {clusterRef: {name: demo}, realm: realm1, sessionMoves: Disabled}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: none-for-now}
spec: {replicas: 0, partitionPolicy: Available}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: every-option}
spec:
  listener:
    port: 8443
    tls: {secretName: demo-tls, clientCA: {configMapName: clients, key: bundle.pem}, clientAuth: Require}
    webSocket:
      allowedOrigins: [https://app.example.com, "https://*.example.com:8443", "null", "file://", "*", "chrome-extension://abcdef"]
      compression: {level: 9, minSize: 1Ki, contextTakeover: true}
    longPoll: {path: /wamp/lp, pollTimeout: 1m30s, idleTimeout: 5m}
    proxyProtocol: {trustedSources: [10.0.0.0/8, "2001:db8::/32", 192.0.2.7]}
    trustedProxies: [192.0.2.16/28, "2001:db8::/32", 192.0.2.7]
  service: {sessionAffinity: ClientIP}
  limits:
    messageSize: 65536
    connections: 0
    connectionsPerAddress: 100
    handshakeTimeout: 500ms
    outboundSoft: 512Ki
    outboundHard: 4Gi
    writeTimeout: 30s
    keepAlive: 0s
    messagesPerSecond: 1000
    rateExempt: {roles: [{realm: shop, role: backend}]}
    messageBurst: 5000
    callsInFlight: 64
    registrations: 10
    subscriptions: 10
    sessionsPerPrincipal: 3
    handshakeSize: 1Ki
    uriLength: 255
    uriComponents: 8
    callMemory: 64Ki
    memory: 16Mi
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: bare-options}
spec:
  listener:
    tls: {secretName: demo-tls, clientCA: {secretName: clients}}
    webSocket: {compression: {}}
    longPoll: {}
  limits: {}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: load-balanced}
spec:
  service:
    type: LoadBalancer
    externalTrafficPolicy: Local
    loadBalancerClass: example.com/internal
    appProtocol: kubernetes.io/wss
    ipFamilyPolicy: PreferDualStack
    ipFamilies: [IPv6, IPv4]
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: one-family}
spec:
  drainDelay: 1h
  linkTimeout: 5s
  service: {type: NodePort, nodePort: 30080, appProtocol: http, externalTrafficPolicy: Cluster, ipFamilyPolicy: SingleStack, ipFamilies: [IPv6]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: family-alone}
spec: {service: {ipFamilies: [IPv4]}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: certified}
spec:
  listener:
    tls:
      certificate:
        issuerRef: {name: letsencrypt, kind: ClusterIssuer, group: cert-manager.io}
        dnsNames: [wamp.example.com, "*.wamp.example.com"]
        serviceNames: Omit
        duration: 2160h
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: certified-in-short}
spec: {listener: {tls: {certificate: {issuerRef: {name: ours}}}}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: closed-and-watched}
spec:
  networkPolicy:
    clients:
    - namespaceSelector: {matchLabels: {team: shop}}
      podSelector: {matchExpressions: [{key: wamp, operator: Exists}]}
    - ipBlock: {cidr: "2001:db8::/32", except: ["2001:db8:1::/48"]}
    monitoring:
    - namespaceSelector: {}
  monitoring: {podMonitor: Auto, labels: {release: prometheus}, interval: 15s}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: open-and-unwatched}
spec: {networkPolicy: {mode: None}, monitoring: {podMonitor: None}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: callee-by-argument}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.example.add, invoke: random, selection: {by: Key, key: {argument: 0}}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: callee-by-rkey}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.example.add, invoke: roundrobin, selection: {by: Key}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: callee-by-keyword}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.example.add, invoke: roundrobin, selection: {by: Key, key: {keyword: customer}}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: default-outlier-detection}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.example.add, invoke: first, outlierDetection: {}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: outlier-detection}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.example.add, outlierDetection: {consecutiveFailures: 1, baseEjectionTime: 1s, maxEjectionTime: 24h}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: default-failover}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.example.add, failover: {}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: failover}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.example.add, invoke: last, failover: {unreachableAfter: 2s, unresponsiveAfter: 1s, maxAttempts: 1, returnWithin: 5m, prefer: [a, b@c], failbackAfter: 0s, finishWithin: 100ms, exclusive: true}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: key-waits}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.example.add, invoke: random, selection: {by: Key, whenBusy: Wait}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: local-callee}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.example.add, invoke: random, selection: {by: LocalFirst}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: grants}
spec: {clusterRef: {name: demo}, realm: realm1, procedureNamespaces: [a], authGrants: [{procedure: a, namespaces: ["*"]}]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: secret-url}
spec: {clusterRef: {name: demo}, realm: realm1, webhooks: [{name: a, uri: a, urlSecretRef: {name: a, key: b}}]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: egress}
spec: {egress: {allow: [{host: "*", ports: [443]}, {host: "*.a.test"}, {host: "::1"}, {host: 10.0.0.0/8}]}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: http-service}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.example.add, invoke: random, http: {url: "http://[::1]:80/a?b=c", headers: [{name: A, value: "b c"}, {name: B, secretRef: {name: a, key: b}}]}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: webhooks}
spec: {clusterRef: {name: demo}, realm: realm1, webhooks: [{name: a, uri: a, url: "https://a.test", headers: [{name: A, value: b}]}]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: billing}
spec: {clusterRef: {name: demo}, realm: realm1, procedures: [{uri: com.billing., match: prefix}, {uri: com.billing.balance, idempotent: true}], failover: {prefer: [billing-east-*]}, traffic: [{instances: billing-0, percent: 0}]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: pool}
spec: {clusterRef: {name: demo}, realm: realm1, procedures: [{uri: com..work, match: wildcard}], invoke: roundrobin, traffic: []}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: canary}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.a, invoke: random, traffic: [{instances: canary-*, percent: 100}, {instances: b, percent: 0}]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: no-wait}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.a, invoke: random, reroute: true, scalesToZero: true, queue: {timeout: 0s, share: Time, fairness: {by: AuthID}}, outlierDetection: {errors: [com.a.broken]}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: workers}
spec: {clusterRef: {name: demo}, realm: realm1, invoke: roundrobin, instanceConcurrency: 1, queue: {}, procedures: [{uri: com.a, exempt: true, reroute: false, queue: {fairness: {by: Attribute, attribute: tenant}}, outlierDetection: {errors: [com.a.broken]}}]}
