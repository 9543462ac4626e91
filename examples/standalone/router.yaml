# The configuration of each of three routers without Kubernetes. It is the same for all: a router takes its
# host name as its own name. The hosts router-0, router-1 and router-2 must reach each other on TCP and
# UDP 7946 and on TCP 7947.
apiVersion: wamp-operator.io/v1alpha1
kind: RouterConfiguration
listen: ":8080"
admin:
  listen: ":9090"
  tokenFile: secrets/admin-token
cluster:
  name: example
  gossip: ":7946"
  links: ":7947"
  join: ["router-0:7946", "router-1:7946", "router-2:7946"]
  keyFile: secrets/cluster-key
documents: [wamp.yaml]
