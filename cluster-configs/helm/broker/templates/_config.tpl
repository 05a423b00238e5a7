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
{{- /* Without a factor, the topics of a single broker are replicated when the cluster grows. */}}
{{- if gt (int .Values.voters) 1 }}
default.replication.factor: {{ .Values.voters }}
offsets.topic.replication.factor: {{ .Values.voters }}
transaction.state.log.replication.factor: {{ .Values.voters }}
{{- end }}
{{- if (.Values.external).enabled }}
listeners.external.bind: "*:9094"
{{- end }}
{{- if (.Values.console).enabled }}
http.api.enable: true
{{- end }}
{{- if (.Values.schemaRegistry).enabled }}
schema.registry.bind: "*:8082"
{{- end }}
{{- with include "broker.httpHosts" . | fromJsonArray }}
http.api.allowed.hosts: {{ toJson . }}
{{- end }}
{{- with (.Values.site).name }}
site.name: {{ quote . }}
site.standby: {{ $.Values.site.standby | default false }}
site.brokers: {{ until (int $.Values.replicas) | join "," | quote }}
{{- end }}
{{- if .Values.security.enabled }}
listener.security.protocol.map: client:SASL_SSL{{ if (.Values.external).enabled }},external:SASL_SSL{{ end }}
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
{{- if include "broker.metricsSecret" . }}
metrics.password.file: /etc/broker/metrics.password
{{- end }}
{{- if .Values.security.peerSecret }}
peer.secret.file: /etc/broker/peer.secret
{{- end }}
{{- end }}

{{/* The names of the console and the schema registry, as far as they are enabled, as a JSON list. */}}
{{- define "broker.httpHosts" -}}
{{- $names := list }}
{{- range $service, $values := dict "console" .Values.console "schemas" .Values.schemaRegistry }}
  {{- if ($values).enabled }}
    {{- $name := print $.Release.Name "-" $service }}
    {{- $short := print $name "." $.Release.Namespace }}
    {{- $own := list $name $short (print $short ".svc") (print $name "." (include "broker.services" $)) }}
    {{- $names = concat $names $own ($values.hosts | default list) }}
  {{- end }}
{{- end }}
{{- toJson $names }}
{{- end }}

{{/* Copies settings to dotted keys; takes (list TARGET PREFIX SETTINGS). Nested keys, which --set makes, win. */}}
{{- define "broker.flatten" -}}
{{- $target := index . 0 }}{{ $prefix := index . 1 }}
{{- range $key, $value := index . 2 }}
  {{- if and (kindIs "float64" $value) (gt (len (toJson $value)) 15) }}
    {{- fail (printf "config %s%s has too many digits for Helm's numbers; put it in quotes" $prefix $key) }}
  {{- else if kindIs "invalid" $value }}{{ $_ := unset $target (print $prefix $key) }}
  {{- else if not (kindIs "map" $value) }}{{ $_ := set $target (print $prefix $key) $value }}
  {{- end }}
{{- end }}
{{- range $key, $value := index . 2 }}
  {{- if kindIs "map" $value }}{{ include "broker.flatten" (list $target (print $prefix $key ".") $value) }}{{ end }}
{{- end }}
{{- end }}

{{/* "true" if the settings make the HTTP port use TLS. */}}
{{- define "broker.https" -}}
{{ if eq (get . "http.ssl.enable" | toString | lower) "true" }}true{{ end }}
{{- end }}

{{/* "true" if the settings make the HTTP port require a client certificate. */}}
{{- define "broker.httpClientAuth" -}}
{{- range $key, $value := . }}
  {{- if and (eq (lower $key) "listener.name.http.ssl.client.auth") (eq (toString $value) "required") }}
    {{- include "broker.https" $ }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The security protocol of a listener. Takes (list SETTINGS NAME). */}}
{{- define "broker.protocol" -}}
{{- $map := get (first .) "listener.security.protocol.map" | toJson | upper | nospace }}
{{- regexFind (printf "[\",]%s:\\w+" (upper (last .))) $map | splitList ":" | last | default "PLAINTEXT" }}
{{- end }}

{{/* The brokers' settings as JSON with dotted keys. */}}
{{- define "broker.config" -}}
{{- $config := include "broker.defaults" . | fromYaml }}
{{- include "broker.flatten" (list $config "" .Values.config) }}
{{- if include "broker.httpClientAuth" $config }}
  {{- $_ := set $config "http.probe.bind" (get $config "http.probe.bind" | default "*:8081") }}
{{- end }}
{{- toPrettyJson $config }}
{{- end }}
