apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "broker.labels" . | nindent 4 }}
spec:
  selector: {{- include "broker.labels" . | nindent 4 }}
  ports:
    - { name: client, port: 9092 }
