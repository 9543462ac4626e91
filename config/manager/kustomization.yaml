apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
labels:
- pairs:
    app.kubernetes.io/name: wamp-operator
resources:
- namespace.yaml
- manager.yaml
- metrics_service.yaml
- networkpolicy.yaml
- poddisruptionbudget.yaml
