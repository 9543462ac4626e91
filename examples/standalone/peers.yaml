# The number of routers. At startup they wait for each other, and only a majority of them serves.
apiVersion: wamp-operator.io/v1alpha1
kind: RouterPeers
replicas: 3
# The routers are named router-0, router-1 and router-2. With their numbers, one can be added or removed safely.
namePrefix: router-
