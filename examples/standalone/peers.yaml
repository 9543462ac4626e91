# With this file a router that finds no others waits for them, instead of serving alone.
apiVersion: wamp-operator.io/v1alpha1
kind: RouterPeers
replicas: 3
# The routers are named router-0, router-1 and router-2. With their numbers, one can be added or removed safely.
namePrefix: router-
