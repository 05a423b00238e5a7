{{- if (.Values.security.certManager).enabled }}
{{- if not .Values.security.enabled }}{{ fail "security.certManager needs security.enabled" }}{{ end }}
{{- $issuer := .Values.security.certManager.issuerRef }}
{{- if not $issuer }}
{{- $issuer = dict "name" (print .Release.Name "-ca") "kind" "Issuer" }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ .Release.Name }}-self-signed
  labels: {{- include "broker.labels" . | nindent 4 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ .Release.Name }}-ca
  labels: {{- include "broker.labels" . | nindent 4 }}
spec:
  isCA: true
  commonName: {{ print .Release.Name " CA" | quote }}
  secretName: {{ .Release.Name }}-ca
  duration: 175200h
  # With a new key, clients and brokers would stop trusting each other at the renewal.
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Never }
  issuerRef: { name: {{ .Release.Name }}-self-signed, kind: Issuer }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ .Release.Name }}-ca
  labels: {{- include "broker.labels" . | nindent 4 }}
spec:
  ca: { secretName: {{ .Release.Name }}-ca }
{{- end }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "broker.labels" . | nindent 4 }}
spec:
  secretName: {{ include "broker.tlsSecret" . }}
  # Brokers recognize each other by this subject.
  commonName: {{ .Release.Name }}
  subject: { organizationalUnits: [brokers], organizations: [{{ quote .Release.Namespace }}] }
  dnsNames:
    - {{ .Release.Name }}
    - {{ .Release.Name }}.{{ .Release.Namespace }}
    - {{ .Release.Name }}.{{ .Release.Namespace }}.svc
    - {{ .Release.Name }}.{{ include "broker.services" . }}
    - "*.{{ include "broker.domain" . }}"
    {{- if (.Values.external).enabled }}
    - "*.{{ .Values.external.domain }}"
    {{- end }}
    {{- range include "broker.httpHosts" . | fromJsonArray }}
    - {{ quote . }}
    {{- end }}
  usages: [digital signature, server auth, client auth]
  duration: {{ .Values.security.certManager.duration | default "2160h" | quote }}
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  issuerRef: {{ toJson $issuer }}
{{- end }}
