# What docs/api.md leaves out: lists, and what routers report to the operator.
processor:
  ignoreTypes: ["List$", "^Router(Activ|Callee|Compression|Documents|Figures|Limits|Link|Load|LongPoll|Lookup|Peers|Procedure|Proxy|Realm|Replica|Rotation|Session|State|Times|Topic|WebSocket)"]
  ignoreFields: ["TypeMeta$"]
render:
  kubernetesVersion: "1.36"
