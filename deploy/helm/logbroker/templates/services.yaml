# Istio reads the protocol from a port's name. gRPC is tcp to it, because that port also carries TLS and direct connections.
#
# Gives each node its name. Nodes must find each other before they are ready, and one that waits to stop still serves.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "logbroker.name" . }}-nodes
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "logbroker.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "logbroker.selector" . | nindent 4 }}
  ports:
    - { name: tcp-grpc, port: 7070, targetPort: grpc }
    - { name: tcp-peer, port: 7071, targetPort: peer }
    - {{ include "logbroker.httpPort" . }}
    - { name: tcp-kafka, port: 9092, targetPort: kafka }
---
# Where clients begin: any node that is ready. It tells them the names of all.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "logbroker.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "logbroker.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "logbroker.selector" . | nindent 4 }}
  ports:
    - { name: tcp-grpc, port: 7070, targetPort: grpc }
    - {{ include "logbroker.httpPort" . }}
    - { name: tcp-kafka, port: 9092, targetPort: kafka }
    {{- if .Values.schemaRegistry }}
    - { name: registry, port: 8081, targetPort: registry, appProtocol: {{ ternary "http" "https" .Values.insecure }} }
    {{- end }}
