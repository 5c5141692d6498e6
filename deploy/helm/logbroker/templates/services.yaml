# Gives each node its name. Nodes must find each other before they are ready, and one with a full disk still serves readers.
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
    - { name: grpc, port: 7070, targetPort: grpc }
    - { name: peer, port: 7071, targetPort: peer }
    - { name: http, port: 7080, targetPort: http }
    - { name: kafka, port: 9092, targetPort: kafka }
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
    - { name: grpc, port: 7070, targetPort: grpc }
    - { name: http, port: 7080, targetPort: http }
    - { name: kafka, port: 9092, targetPort: kafka }
