apiVersion: apps/v1
kind: Deployment
metadata:
  name: wamp-operator
  namespace: wamp-operator-system
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: wamp-operator
  template:
    metadata:
      labels:
        app.kubernetes.io/name: wamp-operator
        wamp-operator.io/operator: "true" # lets it reach the routers
      annotations:
        kubectl.kubernetes.io/default-container: operator
        # Routers exclude their admin port from their sidecars, so the operator's must not send mTLS to it.
        traffic.sidecar.istio.io/excludeOutboundPorts: "9090"
        config.linkerd.io/skip-outbound-ports: "9090"
    spec:
      serviceAccountName: wamp-operator
      terminationGracePeriodSeconds: 10
      securityContext:
        runAsNonRoot: true # the user is that of the image, or the one that OpenShift gives the namespace
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: operator
        image: ghcr.io/wamp-operator/wamp-operator:0.17.0
        imagePullPolicy: IfNotPresent
        args:
        - --leader-elect
        - --router-image=ghcr.io/wamp-operator/wamp-router:0.17.0
        - --log-level=info
        - --metrics-bind-address=:8443
        - --metrics-secure=true
        env:
        - name: POD_NAME # that the lease is held by
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: WAMP_OPERATOR_NODE # a router that answers from another node shows that this one is not cut off
          valueFrom:
            fieldRef:
              fieldPath: spec.nodeName
        ports:
        - name: metrics
          containerPort: 8443
        - name: probes
          containerPort: 8081
        livenessProbe:
          httpGet:
            path: /healthz
            port: probes
          periodSeconds: 10
          timeoutSeconds: 3
          failureThreshold: 6
        readinessProbe:
          httpGet:
            path: /readyz
            port: probes
          periodSeconds: 5
          timeoutSeconds: 3
          failureThreshold: 3
        resources:
          requests:
            cpu: 50m
            memory: 64Mi
          limits:
            memory: 512Mi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        matchLabelKeys: [pod-template-hash] # the pods that a rollout replaces do not count
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: wamp-operator
