{{- define "broker.labels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* The DNS domain of the pods. */}}
{{- define "broker.domain" -}}
{{ .Release.Name }}-pods.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "broker.defaults" -}}
data.dir: /var/lib/broker/data
listeners.client.bind: "*:9092"
peer.bind: "*:9192"
http.bind: "*:8080"
metadata.voters:
{{- range until (int .Values.voters) }}
  - {{ . }}@{{ $.Release.Name }}-{{ . }}.{{ include "broker.domain" $ }}:9192
{{- end }}
num.partitions: {{ .Values.voters }}
default.replication.factor: {{ .Values.voters }}
offsets.topic.replication.factor: {{ .Values.voters }}
transaction.state.log.replication.factor: {{ .Values.voters }}
{{- if .Values.security.enabled }}
listener.security.protocol.map: client:SASL_SSL
security.inter.broker.protocol: SSL
http.ssl.enable: true
ssl.keystore.location: /etc/broker/tls.crt
ssl.keystore.key.location: /etc/broker/tls.key
ssl.truststore.location: /etc/broker/ca.crt
sasl.bootstrap.user: admin
sasl.bootstrap.password.file: /etc/broker/admin.password
authorizer.class.name: StandardAuthorizer
super.users: User:admin
{{- end }}
{{- if .Values.security.peerSecret }}
peer.secret.file: /etc/broker/peer.secret
{{- end }}
{{- end }}

{{- define "broker.config" -}}
{{- $config := include "broker.defaults" . | fromYaml }}
{{- range $key, $value := .Values.config }}{{ $_ := set $config $key $value }}{{ end }}
{{- toPrettyJson $config }}
{{- end }}
