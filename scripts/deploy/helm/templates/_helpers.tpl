{{/* Selects the nodes of one release. The selector of a StatefulSet can never change. */}}
{{- define "basalt.labels" -}}
{ app.kubernetes.io/name: {{ .Release.Name }} }
{{- end }}

{{/* The address of a node, from a list of the release's name and the node's id. */}}
{{- define "basalt.address" -}}
{{ first . }}-{{ last . }}.{{ first . }}-nodes:7379
{{- end }}

{{/* Nodes and the job share the following parts of a pod. */}}
{{- define "basalt.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
{{- with .Values.serviceAccountName }}
serviceAccountName: {{ . }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . }}
  {{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
securityContext:
  runAsNonRoot: true
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
volumes:
  - name: secrets
    projected:
      sources:
        - secret: { name: {{ .Values.existingSecret | default .Release.Name }} }
        {{- with .Values.tls.nodesSecret }}
        - secret:
            name: {{ . }}
            items:
              - { key: tls.crt, path: nodes.crt }
              - { key: tls.key, path: nodes.key }
              - { key: ca.crt, path: nodes-ca.crt }
        {{- end }}
        {{- with .Values.tls.clientsSecret }}
        - secret:
            name: {{ . }}
            items:
              - { key: tls.crt, path: clients.crt }
              - { key: tls.key, path: clients.key }
        {{- end }}
        {{- with .Values.archive.keySecret }}
        - secret:
            name: {{ . }}
            items:
              - { key: archive.key, path: archive.key }
        {{- end }}
{{- end }}

{{- define "basalt.container" -}}
image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* With these variables, `basalt status` and its like need no flags. */}}
{{- define "basalt.credentials" -}}
- { name: BASALT_CLUSTER_SECRET_FILE, value: /run/secrets/basalt/cluster-secret }
{{- if .Values.tls.nodesSecret }}
- { name: BASALT_TLS_CERT, value: /run/secrets/basalt/nodes.crt }
- { name: BASALT_TLS_KEY, value: /run/secrets/basalt/nodes.key }
- { name: BASALT_TLS_CA, value: /run/secrets/basalt/nodes-ca.crt }
{{- end }}
{{- end }}
