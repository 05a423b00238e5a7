{{- /* Without a cluster, as in helm template, the job decides. A rollback's hooks are rendered in advance. */}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- $mayShrink := or (empty $running) (gt (int ($running.spec).replicas) (int .Values.replicas)) }}
{{- $before := ternary "pre-upgrade,pre-rollback" "pre-rollback" $mayShrink }}
{{- $after := ternary "post-upgrade,post-rollback" "post-rollback" $mayShrink }}
{{- $access := dict "name" (print .Release.Name "-hooks") "events" $before }}
{{- $jobs := list }}
{{- if ne (toString (.Values.hooks).scaleDown) "false" }}
{{- $jobs = append $jobs (dict "events" $before "scripts" (list "api" "login" "retry" "drain")) }}
{{- $jobs = append $jobs (dict "events" $after "scripts" (list "login" "retry" "unregister")) }}
{{- end }}
{{- if and (.Values.hooks).finalize (not (.Values.site).standby) }}
{{- $_ := set $access "events" (print $before ",post-upgrade") }}
{{- $jobs = append $jobs (dict "events" "post-upgrade" "scripts" (list "api" "login" "retry" "finalize")) }}
{{- end }}
{{- $config := include "broker.config" . | fromJson }}
{{- $mechanisms := get $config "listener.name.client.sasl.enabled.mechanisms" | default (get $config "sasl.enabled.mechanisms") }}
{{- $account := $access.name }}
{{- define "broker.hookAccess" -}}
name: {{ .name }}
annotations:
  helm.sh/hook: {{ .events }}
  helm.sh/hook-weight: "-1"
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}
{{- if $jobs }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "broker.hookAccess" $access | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "broker.hookAccess" $access | nindent 2 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets, statefulsets/scale]
    resourceNames: [{{ .Release.Name }}]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "broker.hookAccess" $access | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $account }} }
subjects:
  - { kind: ServiceAccount, name: {{ $account }}, namespace: {{ quote .Release.Namespace }} }
{{- end }}
{{- /* Not after a rollback: an older file could shorten retention or prune newer topics. */}}
{{- if and (.Values.setup).file (not (.Values.site).standby) }}
{{- $jobs = append $jobs (dict "events" "post-install,post-upgrade" "scripts" (list "login" "setup") "setup" .Values.setup) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-setup
  labels: {{- include "broker.labels" . | nindent 4 }}
binaryData:
  setup.yaml: {{ b64enc .Values.setup.file | quote }}
{{- end }}
{{- range $weight, $job := $jobs }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $.Release.Name | trunc 52 | trimSuffix "-" }}-{{ last $job.scripts }}
  annotations:
    helm.sh/hook: {{ $job.events }}
    helm.sh/hook-weight: {{ quote $weight }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/name: {{ $.Chart.Name }}-hook
        app.kubernetes.io/instance: {{ quote $.Release.Name }}
      annotations: {{ include "broker.textMap" ($.Values.hooks).podAnnotations }}
    spec:
      restartPolicy: Never
      {{- if has "api" $job.scripts }}
      serviceAccountName: {{ $account }}
      {{- else }}
      automountServiceAccountToken: false
      {{- end }}
      {{- include "broker.pod" $ | nindent 6 }}
      containers:
        - name: {{ last $job.scripts }}
          {{- include "broker.container" $ | nindent 10 }}
          {{- include "broker.script" (prepend $job.scripts $) | nindent 10 }}
          {{- with ($job.setup).secret }}
          envFrom: [{ secretRef: { name: {{ quote . }} } }]
          {{- end }}
          env:
            {{- with $job.setup }}
            - { name: SETUP_PRUNE, value: {{ .prune | default false | quote }} }
            - { name: SETUP_ROTATE, value: {{ .rotatePasswords | default false | quote }} }
            - { name: SETUP_ACCEPT_DATA_LOSS, value: {{ .acceptDataLoss | default list | join "\n" | quote }} }
            {{- end }}
            - name: REPLICAS
              value: {{ quote $.Values.replicas }}
            - name: STATEFULSET
              value: /apis/apps/v1/namespaces/{{ $.Release.Namespace }}/statefulsets/{{ $.Release.Name }}
            - name: BROKER_BOOTSTRAP
              value: {{ $.Release.Name }}.{{ include "broker.services" $ }}:9092
            {{- if ($.Values.hooks).profileSecret }}
            - name: BROKER_PROFILE
              value: /etc/broker/client.properties
            {{- else }}
            - name: PROTOCOL
              value: {{ include "broker.protocol" (list $config "client") }}
            - name: MECHANISM
              value: {{ toJson $mechanisms | regexFind "SCRAM-SHA-\\d+|PLAIN" | default "SCRAM-SHA-512" }}
            {{- end }}
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 1Gi }
          volumeMounts:
            - { name: login, mountPath: /etc/broker, readOnly: true }
            - { name: tmp, mountPath: /tmp }
            {{- with $job.setup }}
            - { name: setup, mountPath: /etc/broker-setup/setup.yaml, subPath: setup.yaml, readOnly: true }
            {{- if .secret }}
            - { name: passwords, mountPath: /etc/broker-setup/passwords, readOnly: true }
            {{- end }}
            {{- end }}
      volumes:
        {{- with $job.setup }}
        - { name: setup, configMap: { name: {{ $.Release.Name }}-setup } }
        {{- with .secret }}
        - { name: passwords, secret: { secretName: {{ quote . }}, defaultMode: 0440 } }
        {{- end }}
        {{- end }}
        - { name: tmp, emptyDir: {} }
        - name: login
          projected:
            defaultMode: 0440
            # Optional, because GitOps tools also run these hooks before the first installation.
            sources:
              {{- with ($.Values.hooks).profileSecret }}
              - secret: { name: {{ quote . }}, optional: true }
              {{- else }}
              - secret:
                  name: {{ include "broker.tlsSecret" $ }}
                  items: [{ key: ca.crt, path: ca.crt }]
                  optional: true
              - secret:
                  name: {{ include "broker.adminSecret" $ }}
                  items: [{ key: password, path: admin.password }]
                  optional: true
              {{- end }}
{{- end }}
