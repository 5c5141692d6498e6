{{/* The release's name as it is, so that the hosts are known before the install: certificates need them. */}}
{{- define "logbroker.name" -}}
{{- .Release.Name -}}
{{- end }}

{{/* A node's host is POD.DOMAIN. */}}
{{- define "logbroker.domain" -}}
{{ include "logbroker.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The numbers of the nodes, separated by spaces. */}}
{{- define "logbroker.ids" -}}
{{ seq (int .Values.nodes) }}
{{- end }}

{{- define "logbroker.peers" -}}
{{- range $index, $id := splitList " " (include "logbroker.ids" .) -}}
{{ if $index }},{{ end }}{{ $id }}@{{ include "logbroker.name" $ }}-{{ $id }}.{{ include "logbroker.domain" $ }}
{{- end -}}
{{- end }}

{{- define "logbroker.peerSecret" -}}
{{ .Values.peerSecret | default (printf "%s-peers" (include "logbroker.name" .)) }}
{{- end }}

{{- define "logbroker.selector" -}}
app.kubernetes.io/name: logbroker
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "logbroker.labels" -}}
{{ include "logbroker.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}

{{/* The HTTP port of a Service. Ingresses and monitors refer to its name; for Istio, appProtocol goes before the name. */}}
{{- define "logbroker.httpPort" -}}
{ name: http, port: 7080, targetPort: http, appProtocol: {{ ternary "http" "https" .Values.insecure }} }
{{- end }}
