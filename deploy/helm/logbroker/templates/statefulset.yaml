{{- include "logbroker.check" . }}
{{- $scheme := ternary "HTTP" "HTTPS" .Values.insecure }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "logbroker.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "logbroker.labels" . | nindent 4 }}
  annotations:
    logbroker/nodes: {{ .Values.nodes | quote }}
spec:
  serviceName: {{ include "logbroker.name" . }}-nodes
  replicas: {{ .Values.nodes }}
  # Pod N is node N.
  ordinals:
    start: 1
  # No node is ready before the cluster is formed, and that takes all of them.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    # Without it, a pod that is deleted ahead of its turn comes back with the old values (kubernetes#96218).
    rollingUpdate:
      partition: 0
  minReadySeconds: {{ int .Values.minReadySeconds }}
  selector:
    matchLabels:
      {{- include "logbroker.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (include "logbroker.selector" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      # The time for the preStop hook, and then for SIGTERM: the node hands its leaderships over and finishes what is in flight.
      terminationGracePeriodSeconds: {{ add .Values.safeStopSeconds .Values.terminationGracePeriodSeconds }}
      {{- include "logbroker.pod" . | nindent 6 }}
      {{- if (.Values.serviceAccount).annotations }}
      serviceAccountName: {{ include "logbroker.name" . }}
      {{- end }}
      {{- include "logbroker.placement" . | trim | nindent 6 }}
      containers:
        - name: logbroker
          {{- include "logbroker.container" . | nindent 10 }}
          {{- if .Values.safeStopSeconds }}
          # With Parallel, an update deletes a pod even while another one is down or catching up.
          lifecycle:
            preStop:
              exec:
                command: [logbrokerd, pre-stop]
          {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            {{- range $key, $value := merge (include "logbroker.settings" . | fromYaml) .Values.config }}
            - name: LOGBROKER__{{ replace ":" "__" $key }}
              {{- /* As JSON a large number keeps its digits. */}}
              value: {{ ternary $value (toJson $value) (kindIs "string" $value) | quote }}
            {{- end }}
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with (.Values.archive).secret }}
          envFrom:
            - secretRef:
                name: {{ quote . }}
          {{- end }}
          ports:
            - { name: grpc, containerPort: 7070 }
            - { name: peer, containerPort: 7071 }
            - { name: http, containerPort: 7080 }
            - { name: kafka, containerPort: 9092 }
            {{- if .Values.schemaRegistry }}
            - { name: registry, containerPort: 8081 }
            {{- end }}
            {{- if (.Values.external).host }}
            - { name: grpc-external, containerPort: 17070 }
            - { name: kafka-external, containerPort: 19092 }
            {{- end }}
          startupProbe:
            httpGet: { path: /healthz/startup, port: http, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: {{ div .Values.startupSeconds 2 }}
            terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
          readinessProbe:
            httpGet: { path: /healthz/ready, port: http, scheme: {{ $scheme }} }
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet: { path: /healthz/live, port: http, scheme: {{ $scheme }} }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            # A node that hangs is restarted without the long wait.
            terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/logbroker }
            - { name: secrets, mountPath: /etc/logbroker/secrets, readOnly: true }
      volumes:
        - name: secrets
          projected:
            # 0440
            defaultMode: 288
            sources:
              {{- if .Values.insecure }}
              - secret:
                  name: {{ include "logbroker.peerSecret" . }}
                  items:
                    - { key: secret, path: secret }
              {{- else }}
              {{- range $id := splitList " " (include "logbroker.ids" .) }}
              - secret:
                  name: {{ replace "{id}" $id $.Values.tls.secret }}
                  items:
                    {{- range list "tls.crt" "tls.key" "ca.crt" }}
                    - { key: {{ . }}, path: node-{{ $id }}/{{ . }} }
                    {{- end }}
              {{- end }}
              {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
