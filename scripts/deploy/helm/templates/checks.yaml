{{- /* These mistakes would otherwise show only when Kubernetes refuses a pod, or a node loses its data. */}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,50}[a-z0-9])?$" .Release.Name) }}
{{- fail "Pods are named after the release. Its name must begin with a letter, and have at most 52 letters, digits and hyphens." }}
{{- end }}
{{- range list "data-dir" "node-id" "cluster" "join" "rejoin" "shards" "advertise-host" "grpc-port" "router-metrics-port" "requirepass" "requirepass-file" "cluster-secret" "cluster-secret-file" "previous-cluster-secret" "previous-cluster-secret-file" }}
{{- if hasKey $.Values.options . }}
{{- fail (printf "The chart sets --%s itself. Remove options.%s." . .) }}
{{- end }}
{{- end }}
{{- if and .Values.tls.clientsAuthoritySecret (not .Values.tls.clientsSecret) }}
{{- fail "tls.clientsAuthoritySecret needs tls.clientsSecret." }}
{{- end }}
