# Number of operator pods. One is active; the others take over within 16 s if it crashes.
replicas: 2

image:
  # Registry and path that come before the name of every image without a registry, such as registry.example/team. In a parent chart,
  # global.imageRegistry does the same for all charts.
  registry: ""
  repository: murmuration
  # Default: the chart's appVersion.
  tag: ""
  # Digest such as sha256:..., used instead of the tag.
  digest: ""
  pullPolicy: IfNotPresent
# Secrets with credentials for the image registry: [{name: registry}]. The operator and the validators use them, so create each
# of them in the release's namespace and in every namespace with fleets.
imagePullSecrets: []

validators:
  # Image of validators that do not set spec.image. Default: the operator's image.
  # murmuration-tensorflow:0.7.0 trains faster, murmuration-gpu:0.7.0 uses GPUs.
  image: ""
  # Pull secrets of validators, in addition to those in their spec. Default: imagePullSecrets above. If you use the pull secrets of
  # the namespace's service account instead, set it to [], since Kubernetes adds those only to pods that have none.
  imagePullSecrets: null

# Set this on OpenShift. Its default policy refuses pods that choose their user and group ids, so this leaves them out of the pods of
# the operator and of validators. All processes still run without root.
openshift: false

# Namespaces in which the operator manages fleets. Default: all. If set, it has no permissions elsewhere, except to read nodes
# and to manage stake key reservations.
watchNamespaces: []

nameOverride: ""
fullnameOverride: ""

serviceAccount:
  create: true
  # Default: the full name of the release.
  name: ""
  annotations: {}

rbac:
  # Permissions of the operator.
  create: true
  userRoles:
    # ClusterRoles for people, to bind as you like: <release>-view, <release>-edit, <release>-train, which needs the admission policy,
    # and <release>-key-admin, which alone can read Secrets.
    create: true
    # Add view and edit to the roles view, edit and admin of Kubernetes, so that everyone who has one of these can use fleets.
    aggregate: true

admissionPolicy:
  # Refuse a spec that uses Secrets which its author may not read; see docs/operations/security.md. Kubernetes 1.29 needs a feature gate for it.
  enabled: true

# Refuse architecture.pretrained.tokenSecretRef of Models, so that tokens go only where the grants of a fleet say. Set it if there is no admission policy.
refuseTokenSecrets: false

crds:
  # Install and upgrade the CRDs with the chart. They are kept on uninstall, since deleting them would delete all fleets.
  install: true
  annotations: {}

# Security context of the operator's pods. With openshift: true, its user and group ids are left out.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  seccompProfile:
    type: RuntimeDefault
# Security context of the operator's container.
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

resources:
  requests:
    cpu: 50m
    memory: 128Mi
  limits:
    # Enough for 10 000 validators; 512Mi is enough for about 3000.
    memory: 1Gi

# Additional arguments for `murmur operator`.
extraArgs: []
# Additional environment variables of the operator, as in a container: env and envFrom.
extraEnv: []
extraEnvFrom: []
# Additional volumes of the operator's pods, and where its container mounts them.
extraVolumes: []
extraVolumeMounts: []
# Labels and annotations of all objects that the chart creates.
commonLabels: {}
commonAnnotations: {}
podAnnotations: {}
podLabels: {}
nodeSelector: {}
# Restart the operator elsewhere 30 s after its node became unreachable, instead of the default of 5 minutes, since no fleet is
# repaired while no operator runs.
tolerations:
  - key: node.kubernetes.io/not-ready
    operator: Exists
    effect: NoExecute
    tolerationSeconds: 30
  - key: node.kubernetes.io/unreachable
    operator: Exists
    effect: NoExecute
    tolerationSeconds: 30
affinity: {}
priorityClassName: ""
# Default: spread the pods over nodes if possible.
topologySpreadConstraints: []

podDisruptionBudget:
  enabled: true
  minAvailable: 1

metrics:
  service:
    enabled: true
    port: 8080
    annotations: {}
  # Scrape the operator. Requires the Prometheus operator, as do podMonitor and prometheusRule.
  serviceMonitor:
    enabled: false
    interval: 15s
    # Labels by which your Prometheus selects it, such as release: kube-prometheus-stack.
    labels: {}
    # false: the namespace of an object is in the label exported_namespace. The alerts and dashboards need true.
    honorLabels: true
  # Scrape the validators.
  podMonitor:
    enabled: false
    interval: 15s
    labels: {}
  # Alerts, each with a runbook.
  prometheusRule:
    enabled: false
    labels: {}
    # Where people can read the folder docs of this repository, such as https://git.example/murmuration/docs. Alerts then have a
    # link to their runbook, runbook_url.
    docsUrl: ""
  # Grafana dashboards, as ConfigMaps that the sidecar of Grafana's chart finds by their labels.
  dashboards:
    enabled: false
    labels:
      grafana_dashboard: "1"
    annotations: {}

ui:
  # Serve the web page, at port 80 of the Service <release>-ui. Viewers sign in with a token of the cluster and see what it may
  # read. For an Ingress, see docs/guides/ui.md.
  enabled: false

networkPolicy:
  enabled: true
  operator:
    # Your Prometheus, as a list of NetworkPolicyPeer. It may reach port 8080 of the operator and of validators.
    # Default: the pods of their own namespaces.
    metricsFrom: []
    # Ports on which pods reach the API server.
    apiServerPorts: [443, 6443]
    # Ports of the RPC endpoints that Networks name in spec.chain, such as 8545. Those of apiServerPorts are open already.
    rpcPorts: []
    # Additional rules of the policy, as lists of NetworkPolicyIngressRule and NetworkPolicyEgressRule.
    extraIngress: []
    extraEgress: []
  validators:
    enabled: true
    # Namespaces in which the policies are part of the release, besides watchNamespaces or the release's own. The operator copies
    # them to all others with validators. Default: default, unless watchNamespaces is set.
    namespaces: []
    # Additional peers that may connect to validators, as a list of NetworkPolicyPeer.
    overlayFrom: []
    # Who may request predictions, as a list of NetworkPolicyPeer. `{podSelector: {}}` is the namespace of the validators.
    # Default: that namespace, and everyone if a Model of the network has a Service of type NodePort or LoadBalancer.
    httpFrom: []
    # From where invited workers may connect, as a list of NetworkPolicyPeer. Default: everywhere.
    workersFrom: []
    # From where other owners and buyers may connect to exposed seats, such as the pods of an Ingress controller. Default: everywhere.
    seatsFrom: []
    # Additional rules, as a list of NetworkPolicyIngressRule.
    extraIngress: []
  # Training pods in the namespaces of validators.
  training:
    # Lets them connect only to DNS, to the port for code of validators, and to extraEgress. Default: to everything.
    limitEgress: false
    # What else they may connect to with limitEgress, as a list of NetworkPolicyEgressRule.
    extraEgress: []
