# docs/api.md omits the List types, and the types that routers and the operator exchange, which are not resources.
processor:
  # A field whose type is ignored is left out too, so RouterClientAuth has to stay.
  ignoreTypes: ["[.]Wamp[A-Za-z]*List$", "[.]Router([^C]|Co|Clu)"]
  ignoreFields: ["TypeMeta$"]
render:
  kubernetesVersion: "1.36"
