# What docs/api.md leaves out: lists, and what routers read and report, which is no resource.
processor:
  # A field whose type is ignored is left out too, so RouterClientAuth has to stay.
  ignoreTypes: ["[.]Wamp[A-Za-z]*List$", "[.]Router([^C]|Co|Clu)"]
  ignoreFields: ["TypeMeta$"]
render:
  kubernetesVersion: "1.36"
