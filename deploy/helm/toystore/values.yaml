# docs/operations/helm.md explains how to install this chart.

# Required: a GUID, such as the one in the cluster.json of `toystore init`. Never change it.
clusterId: ""
# The number of founders. Never change it: the scale.sh of `toystore init` adds and retires members.
nodes: 3
# The zones that the pods get in turn, such as [a, b, c]. Pods are then spread over the cluster's zones too. Decide before the first start.
zones: []

# Required: the image that you have built and pushed, with its tag.
image: ""
imagePullSecrets: []

# An existing Secret with TOYSTORE_TOKEN and TOYSTORE_CLUSTER_KEYS. Several nodes do not start without the key.
secret: toystore

tls:
  # For HTTP, Redis and peers. Decide before the first start.
  enabled: true
  # An existing Secret with tls.crt, tls.key and ca.crt.
  secret: toystore-tls

# For clients outside Kubernetes: the host at which they reach the NodePorts. Decide before the first start.
announce: ""

# More properties of cluster.json, such as { diskReserve: 2048 }. Put "on" and "off" in quotes.
settings: {}
# More environment variables, each a { name, value }.
env: []

# A node sizes its heap and caches by its memory limit, and needs at least 1Gi.
resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 1Gi }

storage:
  size: 10Gi
  # Empty for the default class.
  className: ""

# Backups are off until you set either `to` or `claim`.
backup:
  # A bucket: s3://bucket/path?region=eu-west-1
  to: ""
  # An existing PersistentVolumeClaim with the access mode ReadWriteMany.
  claim: ""
  # Empty for the nodes' defaults. For example: 6h, and "7d:daily,1y:monthly".
  every: ""
  keep: ""
  # An existing Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. For a role, set serviceAccountName instead.
  credentialsSecret: ""
  # An existing Secret with backup.key, which encrypts the backups.
  keySecret: ""

serviceMonitor:
  # Needs the Prometheus Operator.
  enabled: false
  interval: 30s
  # The labels by which your Prometheus selects ServiceMonitors.
  labels: {}
  # The { name, key } of a Secret that holds NAME:SECRET of a user with the rule +info. Empty for the token, which has every right.
  credentials: {}

serviceAccountName: ""
priorityClassName: ""
podAnnotations: {}
# These replace the default, which spreads the pods over hosts and zones. Their labelSelector is filled in.
topologySpreadConstraints: []
nodeSelector: {}
tolerations: []
affinity: {}
