apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-pods
  labels: {{- include "broker.labels" . | nindent 4 }}
    app.kubernetes.io/component: pods
spec:
  clusterIP: None
  # Brokers must resolve each other to become ready.
  publishNotReadyAddresses: true
  selector: {{- include "broker.labels" . | nindent 4 }}
  ports:
    - { name: client, port: 9092 }
    - { name: peer, port: 9192 }
    - { name: monitoring, port: 8080 }
