{{- $external := .Values.external | default dict }}
{{- if $external.host }}
{{- range $id := splitList " " (include "logbroker.ids" .) }}
---
# Leads clients from outside to one node. That node serves also while it waits to stop.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "logbroker.name" $ }}-{{ $id }}-external
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "logbroker.labels" $ | nindent 4 }}
  annotations: {{ toJson $external.annotations | replace "{id}" $id }}
spec:
  type: {{ $external.type }}
  publishNotReadyAddresses: true
  {{- if eq $external.type "LoadBalancer" }}
  loadBalancerSourceRanges: {{ toJson $external.sourceRanges }}
  {{- end }}
  selector:
    {{- include "logbroker.selector" $ | nindent 4 }}
    apps.kubernetes.io/pod-index: {{ $id | quote }}
  ports:
    {{- range $api, $pattern := dict "grpc" $external.grpcPort "kafka" $external.kafkaPort }}
    {{- $port := toString $pattern | replace "{id}" $id }}
    - name: tcp-{{ $api }}
      port: {{ $port }}
      targetPort: {{ $api }}-external
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ $port }}
      {{- end }}
    {{- end }}
{{- end }}
{{- end }}
