# How many nodes: 1, 3, 5, 7 or 9. The chart cannot add or remove nodes after the first install.
nodes: 3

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

# No TLS and no users: whoever can connect can read, write and delete everything.
insecure: false
# With insecure: the Secret whose key `secret` the nodes prove to each other. Empty: the chart makes one.
peerSecret: ""

storage:
  size: 10Gi
  # Empty: the cluster's default class.
  className: ""

# More options of the broker, such as "TopicDefaults:Partitions": 6. `logbrokerd config docs` explains them.
config: {}
# More environment variables, as in a container's `env`.
env: []

# Further names under which browsers reach the console, such as that of an Ingress.
consoleHosts: []

clusterDomain: cluster.local
# Listen on IPv6 as well as IPv4.
ipv6: false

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
# How long a restarted node is given to catch up before an update stops the next one.
minReadySeconds: 30
# How long a stop may take: twice Node:StopTimeout, and a minute to flush.
terminationGracePeriodSeconds: 90
