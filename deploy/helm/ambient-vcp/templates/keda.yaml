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
  # The larger result counts. Gangs and quorums need several pods, however few threads they use.
  triggers:
    {{- range $member, $perPod := dict "threads" $nodes.threads "min_nodes" 1 }}
    - type: metrics-api
      authenticationRef: {name: {{ $name }}}
      metadata:
        url: {{ quote $url }}
        authMode: bearer
        valueLocation: {{ $member }}
        targetValue: {{ quote $perPod }}
    {{- end }}
{{- end }}
