# A configuration of Prometheus to begin with. Each cluster is one job, with the HTTP address of every node.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: logbroker
    static_configs:
      - targets: ["127.0.0.1:7080"]
    # For a cluster with TLS, as a user who may describe the cluster, its topics and its groups:
    # scheme: https
    # tls_config: { ca_file: /etc/prometheus/logbroker-ca.crt }
    # basic_auth: { username: prometheus, password_file: /etc/prometheus/logbroker-password }
