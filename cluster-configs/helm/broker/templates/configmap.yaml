apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "broker.labels" . | nindent 4 }}
data:
  broker.json: | {{- include "broker.config" . | nindent 4 }}
