# With this file a router that finds no others waits for them, instead of serving alone.
apiVersion: wamp-operator.io/v1alpha1
kind: RouterPeers
replicas: 3
