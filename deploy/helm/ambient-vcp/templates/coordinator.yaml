# SPDX-License-Identifier: Apache-2.0
{{- $name := include "vcp.name" . }}
{{- $values := .Values.coordinator }}
{{- $labels := include "vcp.labels" (list . "coordinator") }}
{{- $scheme := include "vcp.scheme" . }}
{{- $several := gt (int $values.replicas) 1 }}
{{- if and $several (not (and $values.postgresqlSecret $values.keysSecret)) }}
{{- fail "several coordinators need coordinator.postgresqlSecret and coordinator.keysSecret" }}
{{- end }}
{{- if and $values.content (not $values.awsSecret) }}
{{- fail "coordinator.content needs coordinator.awsSecret" }}
{{- end }}
{{- $own := dict "data_dir" "/var/lib/vcpd" "listen" "0.0.0.0:8080" "content" $values.content }}
{{- $_ := set $own (ternary "auto_tls" "behind_proxy" $values.autoTls) "true" }}
{{- if $values.autoTls }}
{{- $names := concat (list (printf "%s.%s.svc" $name .Release.Namespace)) $values.tlsNames }}
{{- $pods := splitList " " (include "vcp.podHosts" .) }}
{{- /* Separate names keep copies of authority.pem valid when a pod is added. They are in tls_names
       too, for an image of 0.4.0, which ignores that setting. */}}
{{- $_ := set $own "tls_names" (concat $names $pods) }}
{{- $_ := set $own "tls_separate_names" (rest $pods) }}
{{- end }}
{{- if not $values.settings.url }}
{{- $_ := set $own "url" (printf "%s://$(POD_NAME).%s-pods.%s.svc:8080" $scheme $name .Release.Namespace) }}
{{- end }}
# Leads to the coordinator that accepts work.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
  {{- with $values.serviceAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ $values.serviceType }}
  selector: {{- $labels | nindent 4 }}
  ports: [{name: {{ $scheme }}, port: 8080, targetPort: api}]
---
# Gives each coordinator a name, so that nodes find a new leader without waiting for a probe.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-pods
  labels: {{- $labels | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- $labels | nindent 4 }}
  ports: [{name: {{ $scheme }}, port: 8080, targetPort: api}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}-coordinator
  labels: {{- $labels | nindent 4 }}
spec:
  serviceName: {{ $name }}-pods
  replicas: {{ $values.replicas }}
  # A standby is never ready, so an ordered start or a rolling update would stop at the first one.
  podManagementPolicy: Parallel
  updateStrategy: {type: {{ ternary "OnDelete" "RollingUpdate" $several }}}
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
      {{- with $values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "vcp.pod" (list . $values) | nindent 6 }}
      terminationGracePeriodSeconds: {{ add 40 (div (int ($values.settings.drain_timeout_ms | default 20000)) 1000) }}
      {{- if not (hasKey $values.scheduling "topologySpreadConstraints") }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- $labels | nindent 14 }}
      {{- end }}
      {{- if $values.keysSecret }}
      initContainers:
        - name: keys
          {{- include "vcp.container" $values | nindent 10 }}
          command:
            - install
            - --mode=0600
            - /keys/log.key
            {{- if $values.autoTls }}
            - /keys/authority.key
            {{- end }}
            - /var/lib/vcpd
          volumeMounts:
            - {name: data, mountPath: /var/lib/vcpd}
            - {name: keys, mountPath: /keys, readOnly: true}
      {{- end }}
      containers:
        - name: vcpd
          {{- include "vcp.container" $values | nindent 10 }}
          command:
            - vcpd
            {{- include "vcp.flags" $values.settings | trim | nindent 12 }}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            {{- with $values.postgresqlSecret }}
            - {name: VCP_STORE, valueFrom: {secretKeyRef: {name: {{ quote . }}, key: url}}}
            {{- end }}
            {{- include "vcp.settings" (dict "own" $own "given" $values.settings "reserved" (list "store" "auto_tls")) | trim | nindent 12 }}
          {{- with $values.awsSecret }}
          envFrom: [{secretRef: {name: {{ quote . }}}}]
          {{- end }}
          ports: [{name: api, containerPort: 8080}]
          startupProbe: # A large mesh takes minutes to load.
            httpGet: {path: /healthz, port: api, scheme: {{ upper $scheme }}}
            periodSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet: {path: /healthz, port: api, scheme: {{ upper $scheme }}}
            timeoutSeconds: 10
            failureThreshold: 30 # A standby that takes over loads the mesh too.
          readinessProbe:
            httpGet: {path: /readyz, port: api, scheme: {{ upper $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 5
          volumeMounts:
            - {name: data, mountPath: /var/lib/vcpd}
            - {name: tmp, mountPath: /tmp}
            {{- range $values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- range $values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
        {{- with $values.keysSecret }}
        - {name: keys, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ quote $values.storage }}}}
        {{- with $values.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
