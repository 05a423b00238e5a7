{{- if (.Values.schemaRegistry).enabled }}
{{- $scheme := include "broker.config" . | fromJson | include "broker.https" | empty | ternary "http" "https" }}
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-schemas
  labels: {{- include "broker.labels" . | nindent 4 }}
spec:
  selector: {{- include "broker.labels" . | nindent 4 }}
  ports:
    # In the pod, 8081 may be the probes' port.
    - { name: {{ $scheme }}, port: 8081, targetPort: 8082, appProtocol: {{ $scheme }} }
{{- end }}
