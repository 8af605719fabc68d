# SPDX-License-Identifier: Apache-2.0
{{- $name := include "vcp.name" . }}
{{- $values := .Values.nodes }}
{{- $labels := include "vcp.labels" (list . "node") }}
{{- $urls := list }}
{{- range splitList " " (include "vcp.podHosts" .) }}
{{- $urls = append $urls (printf "%s://%s:8080" (include "vcp.scheme" $) .) }}
{{- end }}
{{- $own := dict "coordinator" $urls "token_file" "/join/token" "data_dir" "/var/lib/vcp-node" }}
{{- $own = merge $own (dict "threads" $values.threads "memory_mb" $values.memoryMb "region" $values.region) }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-node
  labels: {{- $labels | nindent 4 }}
spec:
  {{- if not .Values.keda.enabled }}
  replicas: {{ $values.replicas }}
  {{- end }}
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
      terminationGracePeriodSeconds: {{ add 20 (int ($values.settings.grace_sec | default 20)) }}
      containers:
        # A node listens on no port, and exits if it cannot go on, so it has no probe.
        - name: vcp-node
          {{- include "vcp.container" $values | nindent 10 }}
          command:
            - vcp-node
            - --ephemeral
            {{- range $key, $value := $values.labels }}
            - {{ printf "--label=%s=%s" $key $value | quote }}
            {{- end }}
            {{- include "vcp.flags" $values.settings | trim | nindent 12 }}
          env:
            - {name: VCP_HOST, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            {{- include "vcp.settings" (dict "own" $own "given" $values.settings "reserved" (list "host" "label" "ephemeral")) | trim | nindent 12 }}
          volumeMounts:
            - {name: join, mountPath: /join, readOnly: true}
            - {name: data, mountPath: /var/lib/vcp-node}
            - {name: tmp, mountPath: /tmp}
            {{- range $values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - name: join
          secret:
            secretName: {{ $values.joinSecret | default (printf "%s-join" $name) | quote }}
            defaultMode: 0440
        - {name: data, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        {{- range $values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
