{{/* The options of the broker that the chart sets. Kubernetes fills in $(NODE_ID) and $(POD_NAME). */}}
{{- define "logbroker.settings" -}}
{{- $name := include "logbroker.name" . }}
{{- $service := printf "%s.%s" $name .Release.Namespace }}
{{- $hosts := list $name $service (printf "%s.svc" $service) (printf "%s.svc.%s" $service .Values.clusterDomain) }}
{{- /* Every interface: a new pod's own name does not resolve at once, and port-forward comes by loopback. */}}
{{- $any := ternary "*" "0.0.0.0" .Values.ipv6 }}
Node:Id: $(NODE_ID)
Node:Host: $(POD_NAME).{{ include "logbroker.domain" . }}
Listen:Grpc: "{{ $any }}:7070"
Listen:Http: "{{ $any }}:7080"
Listen:Kafka: "{{ $any }}:9092"
{{- if .Values.schemaRegistry }}
Listen:Registry: "{{ $any }}:8081"
{{- end }}
Console:AllowedHosts: {{ concat $hosts .Values.consoleHosts (list (.Values.ingress).host) | compact | join "," | quote }}
{{- if or (gt (int .Values.nodes) 1) .Values.singleNodeCluster }}
Listen:Peer: "{{ $any }}:7071"
Cluster:Peers: {{ include "logbroker.peers" . }}
{{- if .Values.insecure }}
Cluster:PeerSecretFile: /etc/logbroker/secrets/secret
{{- end }}
{{- end }}
{{- with .Values.external }}
{{- if .host }}
Listeners:Grpc: "external://{{ $any }}:17070"
Listeners:Kafka: "external://{{ $any }}:19092"
Listeners:AdvertisedGrpc: {{ printf "external://%s:%v" .host .grpcPort | replace "{id}" "$(NODE_ID)" | quote }}
Listeners:AdvertisedKafka: {{ printf "external://%s:%v" .host .kafkaPort | replace "{id}" "$(NODE_ID)" | quote }}
{{- end }}
{{- end }}
{{- range $key, $value := dict "Url" (.Values.archive).url "Endpoint" (.Values.archive).endpoint "Region" (.Values.archive).region }}
{{- if $value }}
Archive:{{ $key }}: {{ quote $value }}
{{- end }}
{{- end }}
{{- if .Values.insecure }}
Listen:Insecure: "true"
{{- else }}
Tls:Directory: /etc/logbroker/secrets/node-$(NODE_ID)
Auth:SuperUsers: {{ join "," .Values.tls.superUsers | quote }}
{{- end }}
{{- end }}
