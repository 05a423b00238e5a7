{{- if (.Values.external).enabled }}
{{- $external := .Values.external }}
{{- $domain := required "set external.domain to the DNS domain in which clients find the brokers" $external.domain }}
{{- $protocol := include "broker.protocol" (list (include "broker.config" . | fromJson) "external") }}
{{- if and (ne $protocol "SASL_SSL") (not $external.insecure) }}
{{- $config := include "broker.config" . | fromJson }}
{{- $auth := get $config "listener.name.external.ssl.client.auth" | default (get $config "ssl.client.auth") }}
{{- if not (and (eq $protocol "SSL") (eq $auth "required")) }}
{{- fail (printf "the listener external would use %s; give it SASL_SSL or mutual TLS, or set external.insecure" $protocol) }}
{{- end }}
{{- end }}
{{- /* Index 0 is the bootstrap service, and index N + 1 is broker N. */}}
{{- range $index := until (add1 .Values.replicas | int) }}
{{- $name := eq $index 0 | ternary $.Release.Name (printf "%s-%d" $.Release.Name (sub $index 1)) }}
{{- $annotations := dict "external-dns.alpha.kubernetes.io/hostname" (print $name "." $domain) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-external
  labels: {{- include "broker.labels" $ | nindent 4 }}
  annotations: {{ merge $annotations ($external.annotations | default dict) | include "broker.textMap" }}
spec:
  type: {{ $external.type }}
  {{- if eq $external.type "LoadBalancer" }}
  loadBalancerSourceRanges: {{ toJson $external.sourceRanges }}
  {{- end }}
  selector: {{- include "broker.labels" $ | nindent 4 }}
  {{- if gt $index 0 }}
    statefulset.kubernetes.io/pod-name: {{ $name }}
  # A broker can lead partitions before all its replicas have caught up.
  publishNotReadyAddresses: true
  {{- end }}
  ports:
    - name: external
      port: 9094
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ add $external.nodePort $index }}
      {{- end }}
{{- end }}
{{- end }}
