{{- $annotations := (.Values.remoteStorage).serviceAccountAnnotations }}
{{- if or (eq ((.Values.rack).from | default "") "node") $annotations }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "broker.labels" . | nindent 4 }}
  {{- with $annotations }}
  annotations: {{ include "broker.textMap" . }}
  {{- end }}
{{- end }}
