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

{{/* A version may have a +, as Flux adds it. A label's value may not, has at most 63 characters, and ends with a letter or digit. */}}
{{- define "logbroker.labelValue" -}}
{{ regexReplaceAll "[^-.\\w]" . "_" | trunc 63 | trimAll "-._" | quote }}
{{- end }}

{{- define "logbroker.labels" -}}
{{ include "logbroker.selector" . }}
app.kubernetes.io/version: {{ include "logbroker.labelValue" .Chart.AppVersion }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ include "logbroker.labelValue" (printf "%s-%s" .Chart.Name .Chart.Version) }}
{{- end }}

{{/* The HTTP port of a Service. Ingresses and monitors refer to its name; for Istio, appProtocol goes before the name. */}}
{{- define "logbroker.httpPort" -}}
{ name: http, port: 7080, targetPort: http, appProtocol: {{ ternary "http" "https" .Values.insecure }} }
{{- end }}
