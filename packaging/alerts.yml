# Prometheus alert rules for nodes scraped by a job named "kadenza".
groups:
  - name: kadenza
    rules:
      - alert: KadenzaNodeDown
        expr: up{job="kadenza"} == 0
        for: 15m
        annotations:
          summary: "{{ $labels.instance }} is offline. Start it, or remove it from the cluster."
      - alert: KadenzaProblem
        expr: kadenza_problem_since_timestamp_seconds
        annotations:
          summary: "{{ $labels.instance }} has the problem {{ $labels.id }}. Run kadenza doctor there."
      - alert: KadenzaNodeIsolated
        expr: kadenza_network_link_suspected == 1
        for: 10m
        annotations:
          summary: "{{ $labels.instance }} reaches no other node. Run kadenza doctor there."
      - alert: KadenzaSongsLost
        expr: max(kadenza_health_lost_songs) > 0
        for: 30m
        annotations:
          summary: "No node has a copy of {{ $value }} songs. Run kadenza health to list them."
      - alert: KadenzaSongsUnavailable
        expr: max(kadenza_health_unavailable_songs) > 0
        for: 30m
        annotations:
          summary: "{{ $value }} songs cannot be played. Start the offline nodes and reconnect the missing disks."
      - alert: KadenzaDiskDown
        expr: kadenza_disk_state{state=~"read_only|missing|not_responding"} == 1
        for: 5m
        annotations:
          summary: "The audio disk of {{ $labels.instance }} is {{ $labels.state }}. Run kadenza doctor there."
      - alert: KadenzaDiskFull
        expr: kadenza_disk_state{state="full"} == 1
        for: 1h
        annotations:
          summary: "The disk of {{ $labels.instance }} is full. Free some space, or add a node."
      - alert: KadenzaSongsUnderReplicated
        expr: max(kadenza_health_under_replicated_songs) > 0
        for: 6h
        annotations:
          summary: "{{ $value }} songs have too few replicas. Start the offline nodes or add capacity."
      - alert: KadenzaDiskCorruption
        expr: increase(kadenza_scrub_rotten_total[1d]) > 0
        annotations:
          summary: "{{ $labels.instance }} found corrupt songs. Check its disk."
      - alert: KadenzaFolderOffline
        expr: kadenza_folder_offline == 1
        for: 30m
        annotations:
          summary: "Library folder {{ $labels.folder }} on {{ $labels.instance }} is offline. Mount its disk."
      - alert: KadenzaFolderBackupStuck
        expr: kadenza_folder_backup_stuck == 1
        for: 6h
        annotations:
          summary: "Library folder {{ $labels.folder }} on {{ $labels.instance }} is not fully backed up. Run kadenza folder status there."
      - alert: KadenzaFolderDamaged
        expr: kadenza_folder_suspect_files > 0
        for: 5m
        annotations:
          summary: "Library folder {{ $labels.folder }} on {{ $labels.instance }} has {{ $value }} damaged files. Run kadenza folder repair there."
      - alert: KadenzaFolderUnreadable
        expr: kadenza_folder_unreadable_paths > 0
        for: 1h
        annotations:
          summary: "Library folder {{ $labels.folder }} on {{ $labels.instance }} is partly unreadable. Run kadenza folder status there."
      - alert: KadenzaCertificateExpiring
        expr: kadenza_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        annotations:
          summary: "The HTTPS certificate of {{ $labels.instance }} expires within 14 days. Run kadenza doctor there."
      - alert: KadenzaDomainCertificateExpiring
        expr: min(kadenza_domain_certificate_expiry_timestamp_seconds) - time() < 7 * 86400
        annotations:
          summary: "The domain's certificate was not renewed and expires within 7 days. Run kadenza doctor."
