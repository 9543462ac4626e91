{{- if .Values.rbac.aggregate }}
{{- $name := include "wamp-operator.name" . }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-view
  labels:
    {{- include "wamp-operator.labels" . | nindent 4 }}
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
  name: {{ $name }}-edit
  labels:
    {{- include "wamp-operator.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
- apiGroups: [wamp-operator.io]
  resources: [wampclusters, wamprealms, wampprocedures, wampservices, wampclusters/scale]
  verbs: [get, list, watch, create, update, patch, delete, deletecollection]
{{- end }}
