# Whoever may view or edit a namespace may do so with the resources of wamp-operator as well.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: wamp-operator-view
  labels:
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
- apiGroups: [wamp-operator.io]
  resources: [wampclusters, wamprealms, wampprocedures, wampservices]
  verbs: [get, list, watch]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [owner.wamp-operator.io]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: wamp-operator-edit
  labels:
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
- apiGroups: [wamp-operator.io]
  resources: [wampclusters, wamprealms, wampprocedures, wampservices, wampclusters/scale]
  verbs: [get, list, watch, create, update, patch, delete, deletecollection]
