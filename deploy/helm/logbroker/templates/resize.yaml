{{- $name := include "logbroker.name" . }}
{{- $nodes := int .Values.nodes }}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "metadata" "annotations" "logbroker/nodes" "" }}
{{- $before := $installed | default .Values.previousNodes | default $nodes | int }}
{{- if ne $before $nodes }}
{{- if and .Values.tls.secret (not .Values.tls.adminSecret) }}
{{- fail (printf "changing nodes from %d to %d needs a super user: set tls.adminSecret to the Secret with that certificate" $before $nodes) }}
{{- end }}
{{- if and (eq (min $before $nodes) 1) (not .Values.singleNodeCluster) }}
{{- fail (printf "changing nodes from %d to %d needs singleNodeCluster=true; with one node, set it in an upgrade of its own first" $before $nodes) }}
{{- end }}
{{- $steps := list }}
{{- range $id := untilStep (add1 $before | int) (add1 $nodes | int) 1 }}
{{- $steps = append $steps (list "add-node" (toString $id) (printf "%s-%d.%s:7071" $name $id (include "logbroker.domain" $))) }}
{{- end }}
{{- range $id := untilStep $before $nodes -1 }}
{{- $steps = append $steps (list "remove-node" (toString $id) "--move" "--yes" "--wait") }}
{{- end }}
# Admits or removes nodes before the StatefulSet changes. If it fails, so does the upgrade, and no pod is deleted.
# The image has no shell, so each command is a container. All are safe to repeat.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-resize
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "logbroker.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 3
  template:
    metadata:
      # Not the labels of a node, or the Services would select this pod.
      labels:
        {{- merge (dict "app.kubernetes.io/name" "logbroker-resize") .Values.podLabels | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      restartPolicy: Never
      {{- include "logbroker.pod" . | nindent 6 }}
      {{- pick .Values "nodeSelector" "tolerations" | toYaml | nindent 6 }}
      {{- range $field, $commands := dict "initContainers" (initial $steps) "containers" (list (last $steps)) }}
      {{ $field }}:
        {{- range $commands }}
        - name: {{ slice . 0 2 | join "-" }}
          {{- include "logbroker.container" $ | nindent 10 }}
          command: {{ concat (list "logbroker" "cluster") . | toJson }}
          resources:
            {{- toYaml $.Values.resources | nindent 12 }}
          env:
            - { name: LOGBROKER_SERVERS, value: "{{ $name }}.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}:7070" }
            {{- if $.Values.tls.secret }}
            - { name: LOGBROKER_TLS_DIR, value: /etc/logbroker/admin }
          volumeMounts:
            - { name: admin, mountPath: /etc/logbroker/admin, readOnly: true }
            {{- end }}
        {{- end }}
      {{- end }}
      {{- if .Values.tls.secret }}
      volumes:
        - name: admin
          secret: { secretName: {{ .Values.tls.adminSecret | quote }}, defaultMode: 288 }
      {{- end }}
{{- end }}
