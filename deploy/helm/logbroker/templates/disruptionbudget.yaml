{{- /* A single node has none: it would keep its machine from ever being drained. */}}
{{- if gt (int .Values.nodes) 1 }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "logbroker.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "logbroker.labels" . | nindent 4 }}
spec:
  # One, also of five nodes: a partition with three replicas survives no more.
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "logbroker.selector" . | nindent 6 }}
{{- end }}
