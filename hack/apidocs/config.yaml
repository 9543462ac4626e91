# What docs/api.md leaves out: lists, and what routers read and report, which is no resource.
processor:
  ignoreTypes: ["List$", "[.]Router"]
  ignoreFields: ["TypeMeta$"]
render:
  kubernetesVersion: "1.36"
