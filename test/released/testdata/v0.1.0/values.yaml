# Each comment is the description of the value below it in README.md, which `make manifests` writes.

# --- Images

image:
  # Image of the operator, without a tag.
  repository: ghcr.io/wamp-operator/wamp-operator
  # Tag; the chart's appVersion when empty.
  tag: ""
  # Digest (sha256:…) that the image must have. With one the tag is for people only.
  digest: ""
  # Always, IfNotPresent or Never.
  pullPolicy: IfNotPresent

router:
  image:
    # Image of the routers of every WampCluster that names none, without a tag.
    repository: ghcr.io/wamp-operator/wamp-router
    # Tag; the chart's appVersion when empty. Another image restarts these routers, one at a time.
    tag: ""
    # Digest (sha256:…) that the image must have.
    digest: ""

# Names of Secrets in the release's namespace to pull the operator's image with.
imagePullSecrets: []

# --- What it looks at, and what it may do

# Namespaces to look at; all when empty. With a list the operator gets roles in these alone: do so
# where it should not have the right to read Secrets elsewhere. It reads those that WampRealms name,
# but Kubernetes has no right to names that are not known beforehand: whoever may create a WampRealm in
# one of these namespaces can have any Secret in it checked against a log-in, and its values copied to
# the credentials Secret beside the WampCluster.
watchNamespaces: []

# debug, info or error.
logLevel: info

crds:
  # Install the custom resource definitions, and upgrade them with the chart.
  install: true
  # Keep them, and with them all WampClusters, when the chart is uninstalled.
  keep: true

serviceAccount:
  # Name of the operator's ServiceAccount; when empty RELEASE-wamp-operator, or RELEASE alone when that
  # has wamp-operator in it.
  name: ""
  # Annotations of the ServiceAccount.
  annotations: {}

rbac:
  # Let whoever may view or edit a namespace do so with WampClusters, WampRealms and
  # WampProcedures as well.
  aggregate: true

# --- The operator's pods

# How many operators run: one works, the others wait to take over.
replicas: 1

podDisruptionBudget:
  # With more than one replica, let at most one be evicted at a time.
  enabled: true

# Requests and limits. Go's garbage collector is told limits.memory (GOMEMLIMIT), so that it works
# harder before the kernel ends the process.
resources:
  requests:
    cpu: 50m
    memory: 64Mi
  limits:
    memory: 512Mi

# Node labels that the pods need.
nodeSelector: {}
# Taints that the pods tolerate.
tolerations: []
# Affinity of the pods.
affinity: {}
# How the pods spread over nodes and zones. When empty and there is more than one replica: over nodes, as
# far as possible.
topologySpreadConstraints: []
# PriorityClass of the pods, for example system-cluster-critical. Routers serve without the operator.
priorityClassName: ""
# Labels of the pods beside the chart's own.
podLabels: {}
# Annotations of the pods.
podAnnotations: {}

# Arguments of wamp-operator beside those that the chart writes.
extraArgs: []
# Environment variables beside those that the chart writes, as in a container: name and value or valueFrom.
extraEnv: []

probes:
  # Timing of the liveness probe, by the names that Kubernetes has: a failing operator is restarted.
  liveness:
    periodSeconds: 10
    timeoutSeconds: 3
    failureThreshold: 6
  # Timing of the readiness probe.
  readiness:
    periodSeconds: 5
    timeoutSeconds: 3
    failureThreshold: 3

networkPolicy:
  # Let others reach the ports of the metrics and of the probes alone. What the operator itself
  # connects to (API server, routers) is not limited.
  enabled: true
  # Who may reach the metrics, as the peers of a NetworkPolicy; everybody when empty.
  metricsFrom: []

# --- Monitoring

metrics:
  # Serve metrics, and make a Service for them.
  enabled: true
  # Port of the metrics; 8081 is the port of the probes.
  port: 8443
  # Serve them over TLS to those that the API server lets get /metrics. The role
  # RELEASE-wamp-operator-metrics-reader (wamp-operator-metrics-reader for a release of that name) has
  # that right.
  secure: true

  serviceMonitor:
    # Make a ServiceMonitor (monitoring.coreos.com/v1, of the Prometheus Operator) for the operator.
    # Routers get a PodMonitor by their WampCluster.
    enabled: false
    # Labels by which the Prometheus finds it, for example release: kube-prometheus-stack.
    labels: {}
    # How often to read the metrics, for example 30s; as the Prometheus does when empty.
    interval: ""

  prometheusRule:
    # Make a PrometheusRule (monitoring.coreos.com/v1) with alerts about the operator and all routers.
    enabled: false
    # Labels by which the Prometheus finds it.
    labels: {}
    # Labels of every alert, for routing in the Alertmanager.
    alertLabels: {}

  dashboard:
    # Make a ConfigMap with the Grafana dashboard.
    enabled: false
    # Labels by which Grafana's sidecar finds it.
    labels:
      grafana_dashboard: "1"
    # Annotations for the sidecar, for example grafana_folder: WAMP.
    annotations: {}

# --- A WampCluster in the same release

cluster:
  # Apply a WampCluster, with the realms and procedures below, in the release's namespace. A Job does it
  # after install, upgrade and rollback; what is no longer named here is deleted, and all of it by helm
  # uninstall. What the API server refuses ends the Job, and helm, at once; its log has the sentence
  # (kubectl logs job/RELEASE-wamp-operator-cluster, or job/wamp-operator-cluster for a release of that name).
  enabled: false
  # Name of the WampCluster, of at most 40 characters: clients connect to ws://NAME:8080/ws.
  name: wamp
  # Its spec, as `kubectl explain wampcluster.spec` tells it.
  spec: {}
  # WampRealms: a spec for each name, without clusterRef. realm is the name when absent.
  realms: {}
  # WampProcedures: a spec for each name, without clusterRef.
  procedures: {}
