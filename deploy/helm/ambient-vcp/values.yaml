# SPDX-License-Identifier: Apache-2.0
# A value that ends in "Secret" is the name of a Secret that you create. No secret passes through
# Helm, which would store it with the release.

fullnameOverride: "" # replaces RELEASE in all names, for example if a parent chart uses it too
imagePullSecrets: [] # such as [{name: registry}]

coordinator:
  image: vcpd:0.8.0 # built from deploy/containers/vcpd.Dockerfile

  # More than one needs postgresqlSecret and keysSecret. Only the leader is ever ready, so do not
  # use `helm --wait`, and delete the pods yourself to update them, the leader last.
  replicas: 1

  # Has the key `url`: postgresql://USER:PASSWORD@HOST/DATABASE. Without it, the store is on the
  # volume. Set it before the first start, or move the mesh with `vcpd --move-in`.
  postgresqlSecret: ""

  # Has `log.key` and, with autoTls, `authority.key`, copied from /var/lib/vcpd of the first
  # coordinator. They replace each coordinator's own whenever its pod starts.
  keysSecret: ""

  content: "" # such as s3://bucket/prefix
  awsSecret: "" # its keys become variables: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION…

  autoTls: true # turn it off only if something else encrypts the traffic between pods
  # Further DNS names, for browsers and other clients that use authority.pem. After adding one, give
  # them and KEDA that file again.
  tlsNames: []
  serviceType: ClusterIP
  serviceAnnotations: {}

  storage: 20Gi
  storageClass: ""
  settings: {} # any other settings of vcpd, such as {retain_ended_days: 7}
  resources:
    requests: {cpu: "1", memory: 2Gi}
  scheduling: {} # nodeSelector, affinity, tolerations, priorityClassName…
  podAnnotations: {}
  extraVolumes: [] # such as [{name: ca, configMap: {name: site-ca}}]
  extraVolumeMounts: [] # such as [{name: ca, mountPath: /ca, readOnly: true}]

nodes:
  image: vcp-node:0.8.0 # built from deploy/containers/vcp-node.Dockerfile
  replicas: 2 # ignored with KEDA

  # Has the key `token`, from `vcp tokens create --role join --ephemeral`. The pods wait for it. By
  # default, RELEASE-join.
  joinSecret: ""
  owner: default # that token's owner

  threads: 2
  memoryMb: 2048 # for tasks; leave room in the limit below for compiling
  labels: {} # the values are strings, such as {cuda: "12.0"}
  region: default
  settings: {} # any other settings of vcp-node, such as {disk_mb: 20000}
  resources:
    requests: {cpu: "2", memory: 4Gi}
    limits: {memory: 4Gi}
  scheduling: {}
  podAnnotations: {}
  extraVolumes: [] # for settings such as ca_file, fl_data and shared_dir
  extraVolumeMounts: []

# Scales the nodes with the demand. KEDA must be installed.
keda:
  enabled: false
  minReplicas: 0
  maxReplicas: 50

  # Has `token`, the member `token` of `vcp tokens create --role reader --json`, and, with autoTls,
  # `authority.pem` from /var/lib/vcpd. By default, RELEASE-keda.
  readerSecret: ""

  # Has `tls.crt` and `tls.key` of any certificate. With autoTls, KEDA requires one, but never sends
  # it. By default, the chart makes a new one each time that it is rendered.
  clientSecret: ""
