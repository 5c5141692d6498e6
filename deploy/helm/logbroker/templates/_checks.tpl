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
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "logbroker.name" .) }}
{{- $formed := dig "metadata" "annotations" "logbroker/nodes" "" . }}
{{- if and $formed (ne $formed (toString $.Values.nodes)) }}
{{- fail (printf "nodes is %v, but the cluster was formed with %s and this chart cannot add or remove nodes: set nodes=%s, or install a new release" $.Values.nodes $formed $formed) }}
{{- end }}
{{- end }}
{{- end }}
