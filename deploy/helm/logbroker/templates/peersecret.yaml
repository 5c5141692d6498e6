{{- if and .Values.insecure (not .Values.peerSecret) }}
{{- $name := include "logbroker.peerSecret" . }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "logbroker.labels" . | nindent 4 }}
data:
  {{- /* An upgrade keeps the one that is there. */}}
  secret: {{ lookup "v1" "Secret" .Release.Namespace $name | dig "data" "secret" (randAlphaNum 43 | b64enc) }}
{{- end }}
