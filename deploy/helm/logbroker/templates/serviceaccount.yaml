{{- /* Only for a cloud's workload identity, whose webhook mounts a token of its own. The broker never calls Kubernetes. */}}
{{- with (.Values.serviceAccount).annotations }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "logbroker.name" $ }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "logbroker.labels" $ | nindent 4 }}
  annotations:
    {{- toYaml . | nindent 4 }}
automountServiceAccountToken: false
{{- end }}
