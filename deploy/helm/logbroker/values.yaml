# How many nodes: 1, 3, 5, 7 or 9. An upgrade with another number adds nodes, or moves their replicas away and removes them.
nodes: 3
# For tools that cannot look into the cluster, such as Argo CD: the number before such a change. 0: Helm looks it up.
previousNodes: 0
# Runs one node as a cluster that others can join. Needed to change `nodes` from or to 1. It cannot be undone.
singleNodeCluster: false

image:
  # No image is published: build deploy/Containerfile, and push it to a registry of yours.
  repository: ""
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Choose one of tls.secret and insecure.
tls:
  # The Secret with tls.crt, tls.key and ca.crt. In the name, {id} stands for the number of a node. Without it all nodes share one Secret.
  secret: ""
  # The users whom no access rule limits.
  superUsers: [admin]
  # The Secret with tls.crt, tls.key and ca.crt of a super user. Needed only to change `nodes`.
  adminSecret: ""

# No TLS and no users: whoever can connect can read, write and delete everything.
insecure: false
# With insecure: the Secret whose key `secret` the nodes prove to each other. Empty: the chart makes one.
peerSecret: ""

storage:
  size: 10Gi
  # Empty: the cluster's default class.
  className: ""

# The store for archived records and backups: docs/guides/archive.md.
archive:
  # s3://BUCKET/PREFIX. Empty: a single node archives to its own volume, and a cluster has no store.
  url: ""
  # The address of an S3-compatible server. Empty: AWS.
  endpoint: ""
  region: ""
  # The Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Empty: the role of the service account or of the machine.
  secret: ""

serviceAccount:
  # If there are any, the nodes get the ServiceAccount RELEASE with them, such as eks.amazonaws.com/role-arn.
  annotations: {}

# Serves the schema registry's REST API on port 8081 of the Service RELEASE.
schemaRegistry: false

# More options of the broker, such as "TopicDefaults:Partitions": 6. `logbrokerd config docs` explains them.
config: {}
# More environment variables, as in a container's `env`.
env: []

# Clients outside Kubernetes. Each node gets a Service, and advertises this host and these ports; {id} stands for its number.
external:
  # Such as log-{id}.example.com. Empty: no access from outside.
  host: ""
  # LoadBalancer, NodePort, or ClusterIP behind a gateway of yours. NodePort needs a port for each node, such as "3070{id}".
  type: LoadBalancer
  grpcPort: 17070
  kafkaPort: 19092
  # The networks that may connect to a LoadBalancer. Required with insecure.
  sourceRanges: []
  # For each Service; {id} works in the values.
  annotations: {}

# Further names under which browsers reach the console.
consoleHosts: []
# The node behind the Service RELEASE-console. A session lives on one node, and each node's console shows the whole cluster.
consoleNode: 1
# An Ingress to that Service.
ingress:
  # Empty: none.
  host: ""
  className: ""
  # The Secret with the certificate for browsers. Signing in needs HTTPS.
  tlsSecret: ""
  annotations: {}

clusterDomain: cluster.local
# Listen on IPv6 as well as IPv4.
ipv6: false

# For the nodes and the resize job. With limits.memory below 2Gi, the broker makes its caches and queues smaller.
resources:
  requests:
    cpu: 500m
    memory: 1Gi

# Two nodes on one machine fail together. required: never place them so. preferred: only when there is no other room.
antiAffinity: required
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""
# For the nodes and the resize job.
podAnnotations: {}
podLabels: {}

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 7070
  runAsGroup: 7070
  fsGroup: 7070
  # Otherwise every start would change the owner of every segment first.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

# How long a start may take to recover its logs.
startupSeconds: 1800
# How long a pod must be ready to count as available.
minReadySeconds: 30
# How long a pod that is to stop keeps serving while a partition needs it for its majority: a week. 0: it does not wait.
# `kubectl exec POD -- logbrokerd pre-stop --release` ends the wait of a Terminating pod.
safeStopSeconds: 604800
# How long the stop itself may take: twice Node:StopTimeout, and a minute to flush.
terminationGracePeriodSeconds: 90
