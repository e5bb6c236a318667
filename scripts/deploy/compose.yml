# Three nodes of Basalt on one machine, with Prometheus and Grafana. docs/deploying.md says how to start them.
# All ports are published on 127.0.0.1 only.
name: basalt

x-node: &node
  image: basalt-server:local
  # The image is built here. No registry has it.
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 60s
  secrets: [password, cluster-secret]
  ulimits:
    nofile: 65536
  environment:
    BASALT_CLUSTER: 1=basalt-1:7379,2=basalt-2:7379,3=basalt-3:7379
    BASALT_CLUSTER_SECRET_FILE: /run/secrets/cluster-secret
    BASALT_REQUIREPASS_FILE: /run/secrets/password
    # By default, each node would take half of the machine's memory.
    BASALT_MEMORY: 512MiB

services:
  basalt-1:
    <<: *node
    command: [serve, --node-id, "1"]
    ports:
      [
        "127.0.0.1:6379:6379",
        "127.0.0.1:8080:8080",
        "127.0.0.1:8081:8081",
        "127.0.0.1:8000:8000",
        "127.0.0.1:50051:50051",
      ]
    volumes: ["data-1:/data"]

  basalt-2:
    <<: *node
    command: [serve, --node-id, "2"]
    ports:
      [
        "127.0.0.1:6389:6379",
        "127.0.0.1:8090:8080",
        "127.0.0.1:8091:8081",
        "127.0.0.1:8010:8000",
        "127.0.0.1:50061:50051",
      ]
    volumes: ["data-2:/data"]

  basalt-3:
    <<: *node
    command: [serve, --node-id, "3"]
    ports:
      [
        "127.0.0.1:6399:6379",
        "127.0.0.1:8100:8080",
        "127.0.0.1:8101:8081",
        "127.0.0.1:8020:8000",
        "127.0.0.1:50071:50051",
      ]
    volumes: ["data-3:/data"]

  prometheus:
    image: prom/prometheus:v3.5.0
    restart: unless-stopped
    ports: ["127.0.0.1:9099:9090"]
    configs:
      - { source: prometheus, target: /etc/prometheus/prometheus.yml }
    volumes:
      - ../monitoring/alerts.yml:/etc/prometheus/alerts.yml:ro
      - prometheus:/prometheus

  grafana:
    image: grafana/grafana:12.1.0
    restart: unless-stopped
    ports: ["127.0.0.1:3000:3000"]
    secrets: [grafana-password]
    environment:
      GF_SECURITY_ADMIN_PASSWORD__FILE: /run/secrets/grafana-password
    configs:
      - { source: grafana-source, target: /etc/grafana/provisioning/datasources/prometheus.yml }
      - { source: grafana-dashboards, target: /etc/grafana/provisioning/dashboards/basalt.yml }
    volumes:
      - ../monitoring/grafana-dashboard.json:/etc/grafana/dashboards/basalt.json:ro
      - grafana:/var/lib/grafana

# Compose reads these variables, and gives them to the containers as files.
secrets:
  password: { environment: REDIS_PASSWORD }
  cluster-secret: { environment: CLUSTER_SECRET }
  grafana-password: { environment: GRAFANA_PASSWORD }

configs:
  prometheus:
    content: |
      global:
        scrape_interval: 5s
        evaluation_interval: 5s
      rule_files: [alerts.yml]
      scrape_configs:
        - job_name: basalt
          static_configs:
            - targets: ["basalt-1:9090", "basalt-2:9090", "basalt-3:9090"]
  grafana-source:
    content: |
      apiVersion: 1
      datasources:
        - { name: Prometheus, type: prometheus, access: proxy, url: "http://prometheus:9090", isDefault: true }
  grafana-dashboards:
    content: |
      apiVersion: 1
      providers:
        - { name: Basalt, options: { path: /etc/grafana/dashboards } }

volumes:
  data-1:
  data-2:
  data-3:
  prometheus:
  grafana:
