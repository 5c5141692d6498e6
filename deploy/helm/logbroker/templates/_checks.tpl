{{/* Refuses what values.schema.json cannot. */}}
{{- define "logbroker.check" -}}
{{- if not .Values.image.repository }}
{{- fail "image.repository is empty: build deploy/Containerfile, push it to your registry, and name it here" }}
{{- end }}
{{- if not (or .Values.tls.secret .Values.insecure) }}
{{- fail "set tls.secret to the Secret with the certificates, or insecure=true to serve everybody who can connect" }}
{{- end }}
{{- if and .Values.tls.secret .Values.insecure }}
{{- fail "tls.secret and insecure=true exclude each other: remove one" }}
{{- end }}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,50}[a-z0-9])?$" .Release.Name) }}
{{- fail (printf "the release name %s is part of host names: begin with a letter, and use at most 52 letters, digits and dashes" .Release.Name) }}
{{- end }}
{{- $own := include "logbroker.settings" . | fromYaml }}
{{- range $key, $_ := .Values.config }}
{{- range $taken := concat (keys $own) (list "Storage:DataDirectory") }}
{{- if eq (lower $key) (lower $taken) }}
{{- fail (printf "config has %s, which the chart sets itself: remove it" $key) }}
{{- end }}
{{- end }}
{{- end }}
{{- with .Values.archive }}
{{- if and (not .url) (or .endpoint .region .secret) }}
{{- fail "archive.endpoint, archive.region and archive.secret need archive.url: set it to s3://BUCKET/PREFIX" }}
{{- end }}
{{- end }}
{{- if gt (int .Values.consoleNode) (int .Values.nodes) }}
{{- fail (printf "consoleNode is %v: choose one of the %v nodes" .Values.consoleNode .Values.nodes) }}
{{- end }}
{{- with .Values.external }}
{{- $portsDiffer := and (contains "{id}" (toString .grpcPort)) (contains "{id}" (toString .kafkaPort)) }}
{{- $hostsDiffer := and (contains "{id}" .host) (ne .type "NodePort") }}
{{- if and .host (gt (int $.Values.nodes) 1) (not (or $portsDiffer $hostsDiffer)) }}
{{- fail "each node needs an external address of its own: put {id} into external.host, or (always for NodePort) into external.grpcPort and external.kafkaPort" }}
{{- end }}
{{- if and .host $.Values.insecure (eq .type "LoadBalancer") (not .sourceRanges) }}
{{- fail "with insecure=true, whoever reaches the load balancer can delete everything: set external.sourceRanges, or use tls.secret" }}
{{- end }}
{{- end }}
{{- end }}
