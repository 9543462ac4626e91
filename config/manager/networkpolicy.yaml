apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: wamp-operator
  namespace: wamp-operator-system
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: wamp-operator
  policyTypes: [Ingress]
  ingress:
  # The kubelet asks for these, from an address that no selector names.
  - ports:
    - port: probes
      protocol: TCP
  - ports:
    - port: metrics
      protocol: TCP
    - port: 15008 # the tunnel of Istio's ambient mode
      protocol: TCP
