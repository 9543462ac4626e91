# `make manifests` copies these comments to README.md. A section lasts until the next one.

image:
  # -- Image of the operator, without a tag.
  # @section -- Images
  repository: ghcr.io/wamp-operator/wamp-operator
  # -- Image tag. Defaults to the chart's appVersion.
  tag: ""
  # -- Image digest (sha256:…). Takes precedence over the tag.
  digest: ""
  # -- Always, IfNotPresent or Never.
  pullPolicy: IfNotPresent

router:
  image:
    # -- Default router image for WampClusters without spec.image, without a tag.
    repository: ghcr.io/wamp-operator/wamp-router
    # -- Image tag. Defaults to the chart's appVersion. Changing the image restarts the routers one at a time.
    tag: ""
    # -- Image digest (sha256:…). Takes precedence over the tag.
    digest: ""
  # -- Names of Secrets to pull the router image with, for WampClusters without spec.imagePullSecrets. Create them in the
  # namespace of each WampCluster. A change restarts the routers one at a time.
  imagePullSecrets: []

# -- Names of Secrets in the release's namespace to pull the operator's image with.
imagePullSecrets: []

# -- (list) Namespaces to watch. If unset or empty, all are watched. With a list, the operator gets roles only in these, and
# cannot read Secrets elsewhere. An upgrade that omits the list fails; set [] to watch all again. Any user who can create a WampRealm in a watched namespace can use any
# Secret of that namespace as a password, so grant that permission only to users who may know these Secrets.
# @section -- Scope and permissions
watchNamespaces:

# -- debug, info or error.
logLevel: info

crds:
  # -- Install the custom resource definitions, and upgrade them with the chart.
  install: true
  # -- Keep the CRDs, and so all WampClusters, when the chart is uninstalled.
  keep: true

serviceAccount:
  # -- Name of the operator's ServiceAccount. Defaults to RELEASE-wamp-operator, or to RELEASE if that contains
  # wamp-operator.
  name: ""
  # -- Annotations of the ServiceAccount.
  annotations: {}

rbac:
  # -- Add WampClusters, WampRealms, WampProcedures and WampServices to the default view and edit roles.
  aggregate: true
  # -- Set this if the API server has the admission plugin OwnerReferencesPermissionEnforcement; on OpenShift
  # this is automatic. It lets the operator delete the kinds of objects that it owns, which that plugin requires before
  # the operator may adopt restored objects.
  ownerReferencesEnforced: false
  # -- (bool) Let the operator list nodes, to check the placement of routers. Set it to false if your account may not grant
  # that right. If unset, the right is granted, except in an upgrade of a release with watchNamespaces that lacks it.
  nodes:
  # -- (bool) Let the operator create pods, which it does only as a dry run before it replaces a router, list quotas, and
  # delete its own PodDisruptionBudgets. If unset, these rights are granted, except in an upgrade of a release that lacks them.
  updates:

# -- Labels of every object and pod of the chart, also those of its hooks. For the objects of a WampCluster, see its spec.commonMetadata.
commonLabels: {}

# -- Number of operator replicas. One is the leader. The others stand by, and take routers out of their Service
# when the leader's node is lost.
# @section -- The operator's pods
replicas: 2

podDisruptionBudget:
  # -- Create a PodDisruptionBudget that allows one eviction at a time, if there is more than one replica.
  enabled: true

# -- Resource requests and limits. Go's soft memory limit is 90% of limits.memory, unless extraEnv sets
# GOMEMLIMIT.
resources:
  requests:
    cpu: 50m
    memory: 64Mi
  limits:
    memory: 512Mi

# -- Node selector of the pods.
nodeSelector: {}
# -- Taints that the pods tolerate.
tolerations: []
# -- Affinity of the pods.
affinity: {}
# -- Topology spread constraints. If empty, multiple replicas are spread over nodes where possible.
topologySpreadConstraints: []
# -- PriorityClass of the pods, for example system-cluster-critical. Routers serve without the operator.
priorityClassName: ""
# -- Additional pod labels.
podLabels: {}
# -- Annotations of the pods.
podAnnotations: {}

# -- Additional arguments for wamp-operator.
extraArgs: []
# -- Additional environment variables, each with name and value or valueFrom.
extraEnv: []

probes:
  # -- Timing of the liveness probe.
  liveness:
    periodSeconds: 10
    timeoutSeconds: 3
    failureThreshold: 6
  # -- Timing of the readiness probe.
  readiness:
    periodSeconds: 5
    timeoutSeconds: 3
    failureThreshold: 3

networkPolicy:
  # -- Create a NetworkPolicy that allows ingress only to the metrics and probe ports. Egress is not
  # restricted.
  enabled: true
  # -- NetworkPolicy peers that may reach the metrics. If empty, all sources are allowed. In Istio's ambient mode
  # with the scaler enabled, list Prometheus here.
  metricsFrom: []

metrics:
  # -- Serve metrics and create a Service for them.
  # @section -- Monitoring
  enabled: true
  # -- Port of the metrics; 8081 is the port of the probes.
  port: 8443
  # -- Serve metrics over TLS, and require permission to get /metrics. The role
  # RELEASE-wamp-operator-metrics-reader (wamp-operator-metrics-reader for a release of that name) grants
  # it.
  secure: true

  serviceMonitor:
    # -- Create a ServiceMonitor (monitoring.coreos.com/v1) for the operator. Each WampCluster configures its
    # own PodMonitor.
    enabled: false
    # -- Labels that Prometheus selects it by, for example release: kube-prometheus-stack.
    labels: {}
    # -- Scrape interval, such as 30s. If empty, Prometheus' default applies.
    interval: ""

  prometheusRule:
    # -- Create a PrometheusRule (monitoring.coreos.com/v1) with alerts about the operator and all routers.
    enabled: false
    # -- Labels that Prometheus selects it by.
    labels: {}
    # -- Labels of every alert, for routing in the Alertmanager.
    alertLabels: {}

  dashboard:
    # -- Create a ConfigMap with the Grafana dashboard.
    enabled: false
    # -- Labels by which Grafana's sidecar finds it.
    labels:
      grafana_dashboard: "1"
    # -- Annotations for the sidecar, for example grafana_folder: WAMP.
    annotations: {}

scaler:
  # -- Serve KEDA's external push scaler at the Service RELEASE-wamp-operator-scaler (wamp-operator-scaler for
  # a release of that name), and let the operator write the endpoint of that Service. See docs/scaling.md#autoscaling-with-keda.
  # @section -- Autoscaling of callees
  enabled: false
  # -- Port of the scaler.
  port: 9443
  # -- NetworkPolicy peers that may reach the scaler. If empty, all sources are allowed. Defaults to the KEDA
  # operator in any namespace.
  from:
  - namespaceSelector: {}
    podSelector:
      matchLabels:
        app: keda-operator
  # -- Secret of type kubernetes.io/tls with the scaler's certificate. If empty, TLS is disabled.
  tlsSecret: ""
  # -- Refuse clients without a certificate that ca.crt of the Secret verifies.
  clientCertificates: false

cluster:
  # -- (bool) Create a WampCluster with the realms and procedures below in the release's namespace. A Job applies them
  # after install, upgrade and rollback, and prunes removed entries; helm uninstall deletes them all. An
  # invalid resource fails the release. For the error, run kubectl logs job/RELEASE-wamp-operator-cluster
  # (job/wamp-operator-cluster for a release of that name).
  # @section -- A WampCluster in the same release
  enabled:
  # -- (string) Name of the WampCluster, of at most 40 characters: clients connect to ws://NAME:8080/ws. If unset, it is wamp.
  name:
  # -- (object) Spec of the WampCluster; see `kubectl explain wampcluster.spec`. A new one with 2 replicas needs a partitionPolicy.
  spec:
  # -- (object) WampRealm specs by name, without clusterRef. realm defaults to the name.
  realms:
  # -- (object) WampProcedures: a spec for each name, without clusterRef.
  procedures:
  # -- (object) WampServices: a spec for each name, without clusterRef.
  services:
