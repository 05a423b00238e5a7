{{- if (.Values.console).enabled }}
{{- if and (ne .Values.console.type "ClusterIP") (not .Values.security.enabled) }}
{{- fail "without security.enabled, anyone who reaches the console controls the cluster; keep console.type ClusterIP" }}
{{- end }}
{{- $scheme := include "broker.config" . | fromJson | include "broker.https" | empty | ternary "http" "https" }}
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-console
  labels: {{- include "broker.labels" . | nindent 4 }}
  annotations: {{ include "broker.textMap" .Values.console.annotations }}
spec:
  type: {{ .Values.console.type }}
  sessionAffinity: ClientIP
  selector: {{- include "broker.labels" . | nindent 4 }}
  ports:
    - { name: {{ $scheme }}, port: 8080, appProtocol: {{ $scheme }} }
{{- end }}
