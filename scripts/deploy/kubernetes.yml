# Three nodes of Basalt on three machines. write-manifest generates this file from the chart in helm/.
# docs/deploying.md says how to make the image and the secret `basalt`.
---
# Source: basalt/templates/disruption-budget.yaml
# Two of a shard's three copies are a majority, so maintenance may take only one node away.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: basalt
  labels: {"app.kubernetes.io/name":"basalt"}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: basalt }

---
# Source: basalt/templates/size.yaml
# All pods found a new cluster together, so empty ones cannot do so while another pod has data.
# The number is not in the pods' template, because each change of it would then restart all pods.
apiVersion: v1
kind: ConfigMap
metadata:
  name: basalt-size
  labels: {"app.kubernetes.io/name":"basalt"}
data:
  nodes: "3"

---
# Source: basalt/templates/services.yaml
# Clients connect here. Any node that is ready serves all keys.
apiVersion: v1
kind: Service
metadata:
  name: basalt
  labels: {"app.kubernetes.io/name":"basalt"}
spec:
  type: ClusterIP
  selector: { app.kubernetes.io/name: basalt }
  ports:
    - { name: redis, port: 6379, targetPort: redis }
    - { name: dynamodb, port: 8000, targetPort: dynamodb }
    - { name: ordered-keys, port: 50051, targetPort: ordered-keys, appProtocol: kubernetes.io/h2c }
    - { name: router, port: 8080, targetPort: router }
    - { name: manager, port: 8081, targetPort: manager }
---
# Source: basalt/templates/services.yaml
# Gives each node a name that stays. Nodes must find each other before they are ready, because they need a leader to become so.
apiVersion: v1
kind: Service
metadata:
  name: basalt-nodes
  labels: {"app.kubernetes.io/name":"basalt"}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: basalt }
  ports:
    - { name: grpc, port: 7379, targetPort: grpc }
    - { name: metrics, port: 9090, targetPort: metrics }

---
# Source: basalt/templates/nodes.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: basalt
  labels: {"app.kubernetes.io/name":"basalt"}
spec:
  serviceName: basalt-nodes
  replicas: 3
  # The number of a pod is the id of its node, and ids begin at 1.
  ordinals: { start: 1 }
  # No node of a new cluster is ready until all have met, so they must start together. Updates still go one by one.
  podManagementPolicy: Parallel
  minReadySeconds: 30
  selector:
    matchLabels: { app.kubernetes.io/name: basalt }
  template:
    metadata:
      labels: {"app.kubernetes.io/name":"basalt"}
      # Without this annotation, the files in /tmp would keep an autoscaler from moving the pod.
      annotations: {"cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes":"tmp"}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app.kubernetes.io/name: basalt }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: basalt }
      # The wait for a majority, and a minute to hand the shards over.
      terminationGracePeriodSeconds: 690
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {"fsGroup":1000,"fsGroupChangePolicy":"OnRootMismatch","runAsNonRoot":true,"seccompProfile":{"type":"RuntimeDefault"}}
      volumes:
        - {"emptyDir":{},"name":"tmp"}
        - name: secrets
          projected:
            sources:
              - secret: { name: basalt }
      containers:
        - name: basalt
          image: registry.example/basalt-server:0.10.0
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          # With an empty volume, the node joins the cluster of the other pods. It founds one only if all of them are empty.
          # They know each other by NODE_COUNT alone, so a pod with a higher number must not get any data.
          command:
            - sh
            - -c
            - |
              if [ "$POD_NUMBER" -gt "${NODE_COUNT:-$POD_NUMBER}" ]; then
                echo "The other pods do not know pod $POD_NUMBER, and could found a second cluster without it." \
                  "Raise \`nodes\` from $NODE_COUNT: with helm upgrade, or else in the ConfigMap basalt-size." >&2
                [ -d "$BASALT_DATA_DIR" ] || { echo "Until then, this pod does not join." >&2; exit 2; }
              fi
              members=$FIRST_MEMBERS
              for id in $(seq 4 "${NODE_COUNT:-3}"); do members=$members,$id=basalt-$id.$NODES_DOMAIN:7379; done
              exec basalt serve --node-id "$POD_NUMBER" ${ZONE:+--zone "$ZONE"} --advertise-host "$POD_HOST" \
                --cluster "$members" --shards "$FIRST_SHARDS"
          env:
            - name: POD_NUMBER
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" }
            # Kubernetes 1.35 and later copy this label from the machine.
            - name: ZONE
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" }
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: { fieldPath: metadata.namespace }
            - name: NODE_COUNT
              valueFrom:
                configMapKeyRef: { name: basalt-size, key: nodes }
            # Clients of Sentinel and of cluster mode are given these names, so they must work in every namespace.
            - { name: NODES_DOMAIN, value: "basalt-nodes.$(POD_NAMESPACE).svc" }
            - { name: SERVICE_HOST, value: "basalt.$(POD_NAMESPACE).svc" }
            - { name: POD_HOST, value: "basalt-$(POD_NUMBER).$(NODES_DOMAIN)" }
            - { name: FIRST_MEMBERS, value: "1=basalt-1.$(NODES_DOMAIN):7379,2=basalt-2.$(NODES_DOMAIN):7379,3=basalt-3.$(NODES_DOMAIN):7379" }
            - { name: FIRST_SHARDS, value: "3" }
            - { name: BASALT_REJOIN, value: "yes" }
            - { name: BASALT_REPLICAS, value: "3" }
            # The root of a volume may have other entries, such as lost+found.
            - { name: BASALT_DATA_DIR, value: /data/basalt }
            - { name: BASALT_REQUIREPASS_FILE, value: /run/secrets/basalt/password }
            - { name: BASALT_CLUSTER_SECRET_FILE, value: /run/secrets/basalt/cluster-secret }
            - { name: BASALT_PREVIOUS_CLUSTER_SECRET_FILE, value: /run/secrets/basalt/previous-cluster-secret }
          ports:
            - { name: redis, containerPort: 6379 }
            - { name: grpc, containerPort: 7379 }
            - { name: metrics, containerPort: 9090 }
            - { name: dynamodb, containerPort: 8000 }
            - { name: ordered-keys, containerPort: 50051 }
            - { name: router, containerPort: 8080 }
            - { name: manager, containerPort: 8081 }
            - { name: manager-metrics, containerPort: 9091 }
          # Allows ten minutes for opening the data.
          startupProbe:
            httpGet: { path: /health, port: metrics }
            periodSeconds: 2
            failureThreshold: 300
          # /health does not depend on other nodes, so the loss of a majority restarts nobody.
          livenessProbe:
            httpGet: { path: /health, port: metrics }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /ready, port: metrics }
            periodSeconds: 2
            timeoutSeconds: 2
          # A ready node may still lag. So a node waits while its stop would cost a shard its majority. A node that does not answer
          # is part of no majority. If the service is gone, the release is being uninstalled, and no other pod will come back.
          lifecycle:
            preStop:
              exec:
                command:
                  - timeout
                  - "630"
                  - sh
                  - -c
                  - |
                    # Before 1.34, Kubernetes ignores minReadySeconds with Parallel. So the next pod waits that long itself.
                    sleep 30
                    while timeout --foreground 12 basalt nodes may-stop "$POD_NUMBER" --wait; [ $? = 124 ]; do
                      node -e 'dns.lookup(process.env.SERVICE_HOST, (error) => process.exit(error?.code === "ENOTFOUND" ? 1 : 0))' || break
                    done
          resources: {"limits":{"memory":"4Gi"},"requests":{"cpu":"1"}}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: secrets, mountPath: /run/secrets/basalt, readOnly: true }
            - { name: tmp, mountPath: /tmp }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 20Gi }
