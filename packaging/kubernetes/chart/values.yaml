# SPDX-License-Identifier: MIT
#
# doc/kubernetes.md shows how to install, scale and upgrade.

# The objects are named RELEASE-hearsay, or RELEASE if that contains "hearsay". The name cannot change later.
nameOverride: "" # replaces "hearsay"
fullnameOverride: "" # replaces the whole name

image:
  repository: registry.example/hearsay
  tag: "" # default: the chart's appVersion
  pullPolicy: IfNotPresent
imagePullSecrets: []

kind: StatefulSet # or DaemonSet: one agent on each node, with the node's name
replicas: 3

store:
  enabled: true # a StatefulSet keeps it on volumes, a DaemonSet in an emptyDir
  size: 1Gi
  storageClass: "" # default: the cluster's default class

# A Secret of yours with the entries key and token, and read-token if serviceMonitor is enabled. Default: the chart makes a random one.
# Set it if a tool renders the chart without the cluster (Argo CD, helm template), or each rendering has new secrets.
existingSecret: ""

# A Secret of yours whose entry tokens.json has {"http_tokens": [...]}: HTTP tokens with narrow rights. The agents follow its changes.
httpTokensSecret: ""

# The gossip label, which cannot change later. "auto" is NAMESPACE/NAME, unless the cluster already runs without a label. "" is none.
label: auto

# Keys of the agent's configuration file, for example {log_level: debug, tags: {role: cache}}.
config: {}

# Gossip crosses less often between sites. Set name or fromZone.
site:
  name: "" # the site of all pods
  fromZone: false # the label topology.kubernetes.io/zone of each pod's node; needs Kubernetes 1.35
  tag: "" # the tag that holds the site; default: site

dns:
  enabled: false # port 53 of the Service NAME-dns, 8600 of the pods
consul:
  enabled: false # Consul's API on port 8500 of the Service NAME-client

extraEnv: [] # as env of a container
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []

# A limit on CPU freezes the agent for moments, and the others suspect it. The store needs memory beyond this request.
resources:
  requests:
    cpu: 20m
    memory: 32Mi

spreadOver: [] # labels for topologySpreadConstraints; they work only on nodes that have all of them
nodeSelector: {}
tolerations: []
affinity: {} # without a podAntiAffinity of yours, replicas avoid each other's nodes and zones
priorityClassName: ""
podLabels: {}
podAnnotations: {}

# OpenShift assigns the user itself: set runAsUser, runAsGroup and fsGroup to null there.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65534
  runAsGroup: 65534
  fsGroup: 65534
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

podDisruptionBudget:
  enabled: true # for a StatefulSet
  maxUnavailable: 1

networkPolicy:
  enabled: false # gossip only from the agents, and from pods of the namespace with the label hearsay-member: NAME
  httpFrom: # who may use HTTP and Consul's API; add Prometheus if it runs in another namespace
    - podSelector: {}
  dnsFrom: [] # who may use DNS; default: httpFrom. Add CoreDNS if it forwards to the agents

serviceMonitor:
  enabled: false # needs prometheus-operator
  interval: 30s
  labels: {}
  tlsConfig: {} # how Prometheus checks the certificate, if config has one
