apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: wamp-operator
  namespace: wamp-operator-system
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: wamp-operator
