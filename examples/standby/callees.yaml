# Two callees that answer with the name of their pod. The command wamp stands in for your own program.
# Its image comes from: make deploy EXTRA_IMAGES=wamp=./cmd/wamp
# With IMAGE_REGISTRY, write that registry in place of ghcr.io/wamp-operator below.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: greeter}
spec:
  replicas: 2
  serviceName: greeter
  selector:
    matchLabels: {app: greeter}
  template:
    metadata:
      labels: {app: greeter}
    spec:
      readinessGates: # a pod is ready once it has registered, so greeter-0 registers first
      - conditionType: wamp-operator.io/registered
      containers:
      - name: callee
        image: ghcr.io/wamp-operator/wamp:dev
        args: [register, com.example.greet, --invoke=first, --instance=$(POD), --value=Hello from $(POD)]
        env:
        - {name: WAMP_ADDRESS, value: "ws://demo:8080/ws"}
        - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        resources:
          requests: {cpu: 20m, memory: 32Mi}
        securityContext:
          runAsNonRoot: true
          allowPrivilegeEscalation: false
          capabilities: {drop: [ALL]}
          seccompProfile: {type: RuntimeDefault}
