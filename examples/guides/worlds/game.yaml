apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: game}
spec:
  clusterRef: {name: demo}
  realm: realm1
  invoke: first
  procedures:
  - {uri: com.game.host}
  - {uri: com.game.world., match: prefix, optional: true}
