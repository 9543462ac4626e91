# With the admission plugin OwnerReferencesPermissionEnforcement, only a user who may delete an object may give it an
# owner. The operator needs that to adopt its objects after a restore, and deletes none of these.
- apiGroups: [""]
  resources: [configmaps, secrets, serviceaccounts]
  verbs: [delete]
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [delete]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [delete]
