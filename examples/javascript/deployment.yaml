apiVersion: apps/v1
kind: Deployment
metadata: {name: greeter-service}
spec:
  replicas: 2 # one is active, one stands by
  selector:
    matchLabels: {app: greeter-service}
  template:
    metadata:
      labels: {app: greeter-service}
    spec:
      readinessGates: # a release that never registers replaces no pod
      - conditionType: wamp-operator.io/registered
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: {app: greeter-service}
      containers:
      - name: service
        image: greeter-javascript:dev
        command: [node, service.js]
        env:
        - {name: WAMP_ADDRESS, value: "ws://example:8080/ws"}
        - {name: INSTANCE, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        resources:
          requests: {cpu: 20m, memory: 96Mi}
          limits: {memory: 256Mi}
        securityContext:
          runAsNonRoot: true
          allowPrivilegeEscalation: false
          capabilities: {drop: [ALL]}
          seccompProfile: {type: RuntimeDefault}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: greeter-service}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: greeter-service}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: greeter-caller}
spec:
  replicas: 1
  selector:
    matchLabels: {app: greeter-caller}
  template:
    metadata:
      labels: {app: greeter-caller}
    spec:
      containers:
      - name: caller
        image: greeter-javascript:dev
        command: [node, caller.js]
        env:
        - {name: WAMP_ADDRESS, value: "ws://example:8080/ws"}
        - {name: INSTANCE, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        resources:
          requests: {cpu: 20m, memory: 96Mi}
          limits: {memory: 256Mi}
        securityContext:
          runAsNonRoot: true
          allowPrivilegeEscalation: false
          capabilities: {drop: [ALL]}
          seccompProfile: {type: RuntimeDefault}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: greeter-subscriber}
spec:
  replicas: 1
  selector:
    matchLabels: {app: greeter-subscriber}
  template:
    metadata:
      labels: {app: greeter-subscriber}
    spec:
      containers:
      - name: subscriber
        image: greeter-javascript:dev
        command: [node, subscriber.js]
        env:
        - {name: WAMP_ADDRESS, value: "ws://example:8080/ws"}
        - {name: INSTANCE, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        resources:
          requests: {cpu: 20m, memory: 96Mi}
          limits: {memory: 256Mi}
        securityContext:
          runAsNonRoot: true
          allowPrivilegeEscalation: false
          capabilities: {drop: [ALL]}
          seccompProfile: {type: RuntimeDefault}
