{{- if lt (int .Values.replicas) (int .Values.voters) }}{{ fail "replicas must be at least voters" }}{{ end }}
{{- $repository := required "set image.repository to the image that you built" .Values.image.repository }}
{{- $config := include "broker.config" . }}
{{- $scheme := get (fromJson $config) "http.ssl.enable" | toString | eq "true" | ternary "HTTPS" "HTTP" }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "broker.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-pods
  replicas: {{ .Values.replicas }}
  # The first pod cannot become ready without the other voters.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels: {{- include "broker.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "broker.labels" . | nindent 8 }}
      annotations:
        checksum/config: {{ sha256sum $config | quote }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      terminationGracePeriodSeconds: 130
      automountServiceAccountToken: false
      enableServiceLinks: false
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "broker.labels" . | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "broker.labels" . | nindent 20 }}
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "broker.labels" . | nindent 14 }}
      containers:
        - name: broker
          image: "{{ $repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          args: [serve, --config, /etc/broker/broker.json]
          env:
            - name: BROKER__BROKER_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            - name: BROKER__PEER_ADVERTISED
              value: {{ .Release.Name }}-$(BROKER__BROKER_ID).{{ include "broker.domain" . }}:9192
          ports:
            - { name: client, containerPort: 9092 }
            - { name: peer, containerPort: 9192 }
            - { name: monitoring, containerPort: 8080 }
          # Liveness does not depend on log recovery or the quorum: a restart would help with neither.
          startupProbe:
            httpGet: { path: /health/live, port: 8080, scheme: {{ $scheme }} }
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /health/live, port: 8080, scheme: {{ $scheme }} }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /health/ready, port: 8080, scheme: {{ $scheme }} }
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/broker }
            - { name: config, mountPath: /etc/broker, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: {} }
        - name: config
          projected:
            defaultMode: 0440
            sources:
              - configMap:
                  name: {{ .Release.Name }}
              {{- if .Values.security.enabled }}
              - secret:
                  name: {{ .Values.security.tlsSecret | default (print .Release.Name "-tls") }}
              - secret:
                  name: {{ .Values.security.adminSecret | default (print .Release.Name "-admin") }}
                  items: [{ key: password, path: admin.password }]
              {{- end }}
              {{- with .Values.security.peerSecret }}
              - secret:
                  name: {{ . }}
                  items: [{ key: secret, path: peer.secret }]
              {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
