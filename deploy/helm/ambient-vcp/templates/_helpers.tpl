{{/* SPDX-License-Identifier: Apache-2.0 */}}

{{/* A pod's name must fit into a label together with the hash of its revision. */}}
{{- define "vcp.name" -}}
{{- $name := .Values.fullnameOverride | default .Release.Name }}
{{- if gt (len $name) 38 }}{{ fail "the release's name, or else fullnameOverride, may have at most 38 characters" }}{{ end }}
{{- $name }}
{{- end }}

{{- define "vcp.scheme" }}{{ ternary "https" "http" .Values.coordinator.autoTls }}{{ end }}

{{/* Takes the root and a component. The instance tells two meshes of one parent chart apart. */}}
{{- define "vcp.labels" -}}
app.kubernetes.io/name: ambient-vcp
app.kubernetes.io/instance: {{ include "vcp.name" (index . 0) | quote }}
app.kubernetes.io/component: {{ index . 1 }}
{{- end }}

{{/* Lists the DNS names of the coordinators' pods, separated by spaces. */}}
{{- define "vcp.podHosts" -}}
{{- $name := include "vcp.name" . }}
{{- range until (int (max 1 .Values.coordinator.replicas)) }}
{{- if . }} {{ end }}{{ $name }}-coordinator-{{ . }}.{{ $name }}-pods.{{ $.Release.Namespace }}.svc
{{- end }}
{{- end }}

{{/* Turns the user's settings into flags, since the programs ignore unknown variables. */}}
{{- define "vcp.flags" -}}
{{- range $key, $given := . }}
{{- range $value := ternary $given (list $given) (kindIs "slice" $given) }}
{{- if not (kindIs "string" $value) }}{{ $value = toJson $value }}{{ end }}
{{- if $value }}
- {{ printf "--%s=%s" (replace "_" "-" $key) $value | quote }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Turns the chart's own settings into variables, and keeps the user's from replacing them. */}}
{{- define "vcp.settings" -}}
{{- range $key, $value := .given }}
{{- if or (hasKey $.own $key) (has $key $.reserved) }}
{{- fail (printf "the setting %s is made by the chart; see values.yaml" $key) }}
{{- end }}
{{- end }}
{{- range $key, $value := .own }}
{{- if kindIs "slice" $value }}{{ $value = join "," $value }}{{ end }}
{{- if not (kindIs "string" $value) }}{{ $value = toJson $value }}{{ end }}
{{- if $value }}
- {name: VCP_{{ upper $key }}, value: {{ quote $value }}}
{{- end }}
{{- end }}
{{- end }}

{{/* Takes the root and the values of a component. */}}
{{- define "vcp.pod" -}}
automountServiceAccountToken: false
# The variables of a Service called vcp-SOMETHING could be taken for settings.
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  # The images name their user, but Kubernetes can check only a number.
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch # Otherwise, each start opens the keys to the group.
  seccompProfile: {type: RuntimeDefault}
{{- with (index . 0).Values.imagePullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- with (index . 1).scheduling }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* Takes the values of a component. */}}
{{- define "vcp.container" -}}
image: {{ quote .image }}
resources: {{ toJson .resources }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
terminationMessagePolicy: FallbackToLogsOnError
{{- end }}
