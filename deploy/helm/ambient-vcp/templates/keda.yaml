{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{- if .Values.keda.enabled }}
{{- $name := include "vcp.name" . }}
{{- $nodes := .Values.nodes }}
{{- $labels := include "vcp.labels" (list . "node") }}
{{- $secret := .Values.keda.readerSecret | default (printf "%s-keda" $name) }}
{{- $url := printf "%s://%s.%s.svc:8080/api/v1/cluster/demand" (include "vcp.scheme" .) $name .Release.Namespace }}
{{- $url = printf "%s?max_nodes=%d&memory_mb=%d&region=%s&owner=%s" $url (int .Values.keda.maxReplicas) (int $nodes.memoryMb) (urlquery $nodes.region) (urlquery $nodes.owner) }}
{{- range $key, $value := $nodes.labels }}
{{- $label := printf "%s=%s" $key $value }}
{{- $url = printf "%s&label=%s" $url (urlquery $label | replace "+" "%20") }}
{{- end }}
{{- range $key, $value := pick $nodes.settings "gpu" "node_type" "bandwidth_mbps" }}
{{- $url = printf "%s&%s=%v" $url $key $value }}
{{- end }}
{{- $client := .Values.keda.clientSecret | default (printf "%s-keda-client" $name) }}
{{- if and .Values.coordinator.autoTls (not .Values.keda.clientSecret) }}
{{- $certificate := genSelfSignedCert "keda" nil nil 36500 }}
# Since 2.18, KEDA uses `ca` only in the mode `tls`, which requires a client certificate. This one
# grants nothing: the coordinator never asks for it.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $client }}
  labels: {{- $labels | nindent 4 }}
type: kubernetes.io/tls
data:
  tls.crt: {{ b64enc $certificate.Cert }}
  tls.key: {{ b64enc $certificate.Key }}
---
{{- end }}
apiVersion: keda.sh/v1alpha1
kind: TriggerAuthentication
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  secretTargetRef:
    - {parameter: token, name: {{ quote $secret }}, key: token}
    {{- if .Values.coordinator.autoTls }}
    - {parameter: ca, name: {{ quote $secret }}, key: authority.pem}
    - {parameter: cert, name: {{ quote $client }}, key: tls.crt}
    - {parameter: key, name: {{ quote $client }}, key: tls.key}
    {{- end }}
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: {{ $name }}-node
  labels: {{- $labels | nindent 4 }}
spec:
  scaleTargetRef: {name: {{ $name }}-node}
  minReplicaCount: {{ .Values.keda.minReplicas }}
  maxReplicaCount: {{ .Values.keda.maxReplicas }}
  pollingInterval: 10
  # The largest result counts. Gangs and quorums need several pods, however few threads they use.
  triggers:
    {{- range $member, $perPod := dict "threads" $nodes.threads "min_nodes" 1 "held_nodes" 1 }}
    - type: metrics-api
      authenticationRef: {name: {{ $name }}}
      metadata:
        url: {{ quote $url }}
        authMode: bearer
        valueLocation: {{ $member }}
        targetValue: {{ quote $perPod }}
        {{- if $.Values.coordinator.autoTls }}
        # KEDA prefers this key since 2.18. Earlier releases ignore it, and refuse a list above.
        authModes: bearer,tls
        {{- end }}
    {{- end }}
{{- end }}
