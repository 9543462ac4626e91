# The output of "kubectl get wamp,hpa -A -o yaml --show-managed-fields" with the CRDs and the operator of 0.15.0.
# Most conditions and managed fields are left out.
apiVersion: v1
items:
- apiVersion: wamp-operator.io/v1alpha1
  kind: WampCluster
  metadata:
    creationTimestamp: '2027-01-05T20:32:24Z'
    generation: 2
    name: example
    namespace: shop
    resourceVersion: '552'
    uid: 613be4e1-c4b3-47f4-9d1d-cf66629ef0cd
  spec:
    allowedNamespaces:
      from: All
    drainDelay: 5s
    drainTimeout: 20s
    limits:
      connections: 7000
      messageSize: 1Mi
    listener:
      port: 8080
      tls:
        secretName: example-tls
    monitoring:
      podMonitor: Auto
    networkPolicy:
      mode: Managed
    partitionPolicy: Majority
    pod:
      resources:
        limits:
          memory: 1Gi
        requests:
          cpu: 500m
          memory: 256Mi
    replicas: 3
    service:
      type: ClusterIP
  status:
    conditions:
    - lastTransitionTime: '2027-01-05T20:32:27Z'
      message: 'No router is ready. 0 of 3 pods exist: if this persists, see kubectl describe statefulset example.'
      observedGeneration: 2
      reason: NoRouterReady
      status: 'False'
      type: Available
    observedGeneration: 2
    procedures: 1
    programmedReplicas: 0
    readyReplicas: 0
    realms: 1
    replicas: 0
    selector: app.kubernetes.io/name=wamp-router,wamp-operator.io/cluster=example
    services: 1
    snapshotHash: d2460078dc34e267
    updatedReplicas: 0
- apiVersion: wamp-operator.io/v1alpha1
  kind: WampCluster
  metadata:
    creationTimestamp: '2027-01-05T20:32:24Z'
    generation: 1
    name: example
    namespace: staging
    resourceVersion: '559'
    uid: 0d11230a-4738-4934-99b7-4691279ce557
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
    replicas: 3
    service:
      type: ClusterIP
  status:
    conditions:
    - lastTransitionTime: '2027-01-05T20:32:27Z'
      message: 'No router is ready. 0 of 3 pods exist: if this persists, see kubectl describe statefulset example.'
      observedGeneration: 1
      reason: NoRouterReady
      status: 'False'
      type: Available
    observedGeneration: 1
    procedures: 0
    programmedReplicas: 0
    readyReplicas: 0
    realms: 1
    replicas: 0
    selector: app.kubernetes.io/name=wamp-router,wamp-operator.io/cluster=example
    services: 1
    snapshotHash: afc5acc2b235ef11
    updatedReplicas: 0
- apiVersion: wamp-operator.io/v1alpha1
  kind: WampProcedure
  metadata:
    annotations:
      kubectl.kubernetes.io/last-applied-configuration: '{"apiVersion":"wamp-operator.io/v1alpha1","kind":"WampProcedure","metadata":{"annotations":{},"name":"pay","namespace":"staging"},"spec":{"clusterRef":{"name":"example","namespace":"shop"},"failover":{},"invoke":"first","realm":"realm1","uri":"com.pay"}}

        '
    creationTimestamp: '2027-01-05T20:32:25Z'
    generation: 1
    managedFields:
    - apiVersion: wamp-operator.io/v1alpha1
      fieldsType: FieldsV1
      fieldsV1:
        f:status:
          f:activeCallee: {}
          f:activeInstance: {}
          f:activeName: {}
          f:callees: {}
          f:conditions:
            k:{"type":"Accepted"}:
              .: {}
              f:lastTransitionTime: {}
              f:message: {}
              f:observedGeneration: {}
              f:reason: {}
              f:status: {}
              f:type: {}
            k:{"type":"Available"}:
              .: {}
              f:lastTransitionTime: {}
              f:message: {}
              f:observedGeneration: {}
              f:reason: {}
              f:status: {}
              f:type: {}
            k:{"type":"Programmed"}:
              .: {}
              f:lastTransitionTime: {}
              f:message: {}
              f:observedGeneration: {}
              f:reason: {}
              f:status: {}
              f:type: {}
            k:{"type":"Ready"}:
              .: {}
              f:lastTransitionTime: {}
              f:message: {}
              f:observedGeneration: {}
              f:reason: {}
              f:status: {}
              f:type: {}
            k:{"type":"Redundant"}:
              .: {}
              f:lastTransitionTime: {}
              f:message: {}
              f:observedGeneration: {}
              f:reason: {}
              f:status: {}
              f:type: {}
            k:{"type":"Stalled"}:
              .: {}
              f:lastTransitionTime: {}
              f:message: {}
              f:observedGeneration: {}
              f:reason: {}
              f:status: {}
              f:type: {}
          f:observedGeneration: {}
      manager: wamp-operator-status
      operation: Apply
      subresource: status
      time: '2027-01-05T20:32:27Z'
    name: pay
    namespace: staging
    resourceVersion: '484'
    uid: 547a5c97-3600-438e-9c1a-cebb6012e8ef
  spec:
    clusterRef:
      name: example
      namespace: shop
    enforcement: Require
    failover:
      failbackAfter: 30s
      finishWithin: 20s
      unreachableAfter: 3s
    invoke: first
    match: exact
    realm: realm1
    rotation: Cluster
    standbys: 1
    uri: com.pay
  status:
    activeCallee: none
    activeInstance: none
    activeName: none
    callees: 0
    conditions:
    - lastTransitionTime: '2027-01-05T20:32:27Z'
      message: Accepted by the WampCluster.
      observedGeneration: 1
      reason: Accepted
      status: 'True'
      type: Accepted
    observedGeneration: 1
- apiVersion: wamp-operator.io/v1alpha1
  kind: WampRealm
  metadata:
    creationTimestamp: '2027-01-05T20:32:24Z'
    generation: 1
    name: example
    namespace: shop
    resourceVersion: '491'
    uid: 187b3ab8-afbd-40e9-b947-e39b3d30f7d2
  spec:
    clusterRef:
      name: example
    principals:
    - authid: greeter
      role: service
      ticket:
        secretRef:
          key: greeter
          name: example-tickets
    - authid: web
      role: caller
      ticket:
        secretRef:
          key: web
          name: example-tickets
    - authid: admin
      role: admin
      ticket:
        secretRef:
          key: admin
          name: example-tickets
    realm: realm1
    roles:
    - name: service
      permissions:
      - allow:
        - register
        - call
        - publish
        - subscribe
        match: prefix
        uri: com.example.
      - allow:
        - subscribe
        match: exact
        uri: wamp.service.on_active
    - name: caller
      permissions:
      - allow:
        - call
        - subscribe
        match: prefix
        uri: com.example.
    - name: admin
      permissions:
      - allow:
        - call
        - subscribe
        match: prefix
        uri: wamp.
      - allow:
        - call
        - subscribe
        match: prefix
        uri: com.example.
  status:
    conditions:
    - lastTransitionTime: '2027-01-05T20:32:27Z'
      message: Accepted by the WampCluster.
      observedGeneration: 1
      reason: Accepted
      status: 'True'
      type: Accepted
    observedGeneration: 1
- apiVersion: wamp-operator.io/v1alpha1
  kind: WampRealm
  metadata:
    creationTimestamp: '2027-01-05T20:32:24Z'
    generation: 1
    name: example
    namespace: staging
    resourceVersion: '481'
    uid: 1e479519-be8b-4b2b-a5f0-7264aab5d354
  spec:
    anonymous:
      role: guest
    clusterRef:
      name: example
    eventHistory:
    - limit: 1000
      match: exact
      uri: com.example.greeting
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
        uri: com.example.
      - allow:
        - subscribe
        match: exact
        uri: wamp.service.on_active
      - allow:
        - call
        match: exact
        uri: wamp.subscription.get_events
      - allow:
        - call
        - subscribe
        match: prefix
        uri: wamp.
      - allow:
        - call
        match: exact
        uri: wamp.registration.switchover
  status:
    conditions:
    - lastTransitionTime: '2027-01-05T20:32:27Z'
      message: Accepted by the WampCluster.
      observedGeneration: 1
      reason: Accepted
      status: 'True'
      type: Accepted
    observedGeneration: 1
- apiVersion: wamp-operator.io/v1alpha1
  kind: WampRealm
  metadata:
    creationTimestamp: '2027-01-05T20:32:25Z'
    generation: 1
    name: orphan
    namespace: staging
    resourceVersion: '406'
    uid: 22e73cfe-b79f-40d3-be5f-af2362c6a318
  spec:
    anonymous:
      role: guest
    clusterRef:
      name: gone
    realm: realm1
    roles:
    - name: guest
  status:
    conditions:
    - lastTransitionTime: '2027-01-05T20:32:26Z'
      message: 'WampCluster staging/gone not found: create it, or recreate this object with the name of an existing WampCluster in spec.clusterRef.'
      observedGeneration: 1
      reason: ClusterNotFound
      status: 'False'
      type: Accepted
    observedGeneration: 1
- apiVersion: wamp-operator.io/v1alpha1
  kind: WampRealm
  metadata:
    creationTimestamp: '2027-01-05T20:32:25Z'
    generation: 1
    name: twin
    namespace: staging
    resourceVersion: '411'
    uid: 4a866bee-e1d6-44b6-8e5a-9567b2113b0b
  spec:
    anonymous:
      role: guest
    clusterRef:
      name: example
    realm: realm1
    roles:
    - name: guest
  status:
    conditions:
    - lastTransitionTime: '2027-01-05T20:32:27Z'
      message: 'The older WampRealm staging/example already declares the realm "realm1": delete one of the two.'
      observedGeneration: 1
      reason: Conflict
      status: 'False'
      type: Accepted
    observedGeneration: 1
- apiVersion: wamp-operator.io/v1alpha1
  kind: WampService
  metadata:
    creationTimestamp: '2027-01-05T20:32:24Z'
    generation: 1
    name: greeter
    namespace: shop
    resourceVersion: '485'
    uid: aa4226db-80c0-4296-8983-7f9fc38cb5ba
  spec:
    clusterRef:
      name: example
    enforcement: Override
    failover:
      failbackAfter: 30s
      finishWithin: 20s
      leaseDuration: 5s
      maxAttempts: 3
      returnWithin: 5s
      unreachableAfter: 3s
      unresponsiveAfter: 5s
    hold: 10s
    invoke: first
    outlierDetection:
      baseEjectionTime: 30s
      consecutiveFailures: 5
      maxEjectionTime: 5m
    procedures:
    - match: prefix
      uri: com.example.
    - idempotent: true
      match: exact
      uri: com.example.greet
    realm: realm1
    rotation: Cluster
    standbys: 1
    timeout: 30s
  status:
    activeInstance: none
    conditions:
    - lastTransitionTime: '2027-01-05T20:32:27Z'
      message: Accepted by the WampCluster.
      observedGeneration: 1
      reason: Accepted
      status: 'True'
      type: Accepted
    instances: 0
    observedGeneration: 1
    procedures: 0
    standbys: 0
- apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  metadata:
    creationTimestamp: '2027-01-05T20:32:25Z'
    name: routers
    namespace: staging
    resourceVersion: '398'
    uid: ccb2d834-7eab-49b4-bc28-3705cb900c01
  spec:
    maxReplicas: 5
    metrics:
    - resource:
        name: cpu
        target:
          averageUtilization: 80
          type: Utilization
      type: Resource
    minReplicas: 1
    scaleTargetRef:
      apiVersion: wamp-operator.io/v1alpha1
      kind: WampCluster
      name: example
  status:
    currentMetrics: null
    desiredReplicas: 0
kind: List
metadata:
  resourceVersion: ''
