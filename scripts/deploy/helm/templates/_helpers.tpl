{{/* Selects the nodes of one release. The selector of a StatefulSet can never change. */}}
{{- define "basalt.labels" -}}
{ app.kubernetes.io/name: {{ .Release.Name }} }
{{- end }}

{{/* The labels of an object, from a list of the root and of any further labels. Those of the selector always win. */}}
{{- define "basalt.allLabels" -}}
{{- $root := first . }}
{{- $labels := deepCopy $root.Values.commonLabels }}
{{- range rest . }}
{{- $labels = mergeOverwrite $labels . }}
{{- end }}
{{- toJson (set $labels "app.kubernetes.io/name" $root.Release.Name) }}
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
{{- with .Values.priorityClassName }}
priorityClassName: {{ . }}
{{- end }}
securityContext: {{ include "basalt.withoutNulls" .Values.podSecurityContext }}
volumes:
  {{- range .Values.extraVolumes }}
  - {{ toJson . }}
  {{- end }}
  - {{ toJson (merge (dict "name" "tmp") (.Values.tmpVolume | default (dict "emptyDir" (dict)))) }}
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
        {{- with .Values.tls.clientsAuthoritySecret }}
        - secret:
            name: {{ . }}
            items:
              - { key: ca.crt, path: clients-ca.crt }
        {{- end }}
        {{- with .Values.archive.keySecret }}
        - secret:
            name: {{ . }}
            items:
              - { key: archive.key, path: archive.key }
        {{- end }}
{{- end }}

{{/* A null deletes a default, but Helm does not always remove it from the values. */}}
{{- define "basalt.withoutNulls" -}}
{{- $kept := dict }}
{{- range $key, $value := . }}
{{- if not (kindIs "invalid" $value) }}
{{- $_ := set $kept $key $value }}
{{- end }}
{{- end }}
{{- toJson $kept }}
{{- end }}

{{- define "basalt.mounts" -}}
- { name: secrets, mountPath: /run/secrets/basalt, readOnly: true }
- { name: tmp, mountPath: /tmp }
{{- range .Values.extraVolumeMounts }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "basalt.container" -}}
image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- with .Values.image.pullPolicy }}
imagePullPolicy: {{ . }}
{{- end }}
securityContext: {{ include "basalt.withoutNulls" .Values.securityContext }}
{{- end }}

{{/* With these variables, `basalt status` and its like need no flags. */}}
{{- define "basalt.credentials" -}}
- { name: BASALT_CLUSTER_SECRET_FILE, value: /run/secrets/basalt/cluster-secret }
- { name: BASALT_PREVIOUS_CLUSTER_SECRET_FILE, value: /run/secrets/basalt/previous-cluster-secret }
{{- if .Values.tls.nodesSecret }}
- { name: BASALT_TLS_CERT, value: /run/secrets/basalt/nodes.crt }
- { name: BASALT_TLS_KEY, value: /run/secrets/basalt/nodes.key }
- { name: BASALT_TLS_CA, value: /run/secrets/basalt/nodes-ca.crt }
{{- end }}
{{- end }}
