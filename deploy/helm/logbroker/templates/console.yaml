{{- $name := include "logbroker.name" . }}
# One node only: a session lives in the memory of the node where the user signed in.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-console
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "logbroker.labels" . | nindent 4 }}
spec:
  publishNotReadyAddresses: true
  selector:
    {{- include "logbroker.selector" . | nindent 4 }}
    apps.kubernetes.io/pod-index: {{ .Values.consoleNode | default 1 | quote }}
  ports:
    - {{ include "logbroker.httpPort" . }}
{{- with .Values.ingress }}
{{- if .host }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}-console
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "logbroker.labels" $ | nindent 4 }}
  annotations:
    {{- $backend := dict "nginx.ingress.kubernetes.io/backend-protocol" (ternary "HTTP" "HTTPS" $.Values.insecure) }}
    {{- mergeOverwrite $backend .annotations | toYaml | nindent 4 }}
spec:
  {{- with .className }}
  ingressClassName: {{ . | quote }}
  {{- end }}
  {{- if .tlsSecret }}
  tls:
    - { hosts: [{{ .host | quote }}], secretName: {{ .tlsSecret | quote }} }
  {{- end }}
  rules:
    - host: {{ .host | quote }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: { name: {{ $name }}-console, port: { name: http } }
{{- end }}
{{- end }}
