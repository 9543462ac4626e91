apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- wamp-operator.io_wampclusters.yaml
- wamp-operator.io_wamprealms.yaml
- wamp-operator.io_wampprocedures.yaml
- wamp-operator.io_wampservices.yaml
