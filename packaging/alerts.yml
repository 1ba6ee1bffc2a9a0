# Prometheus alert rules for nodes scraped by a job named "kadenza".
groups:
  - name: kadenza
    rules:
      - alert: KadenzaNodeDown
        expr: up{job="kadenza"} == 0
        for: 15m
        annotations:
          summary: "{{ $labels.instance }} is offline. Start it, or remove it from the cluster."
      - alert: KadenzaNodeIsolated
        expr: kadenza_network_link_suspected == 1
        for: 10m
        annotations:
          summary: "{{ $labels.instance }} reaches no other node. Run kadenza doctor there."
      - alert: KadenzaSongsUnderReplicated
        expr: kadenza_repair_under_replicated_songs > 0
        for: 6h
        annotations:
          summary: "{{ $value }} songs have too few replicas. Start the offline nodes or add capacity."
      - alert: KadenzaDiskCorruption
        expr: increase(kadenza_scrub_rotten_total[1d]) > 0
        annotations:
          summary: "{{ $labels.instance }} found corrupt songs. Check its disk."
      - alert: KadenzaCertificateExpiring
        expr: kadenza_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        annotations:
          summary: "The HTTPS certificate of {{ $labels.instance }} expires within 14 days. Run kadenza doctor there."
