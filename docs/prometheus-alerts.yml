# Example Prometheus alerts for meshd. They need rule_files: [prometheus-alerts.yml], and a job named
# meshd that scrapes every node (docs/manual/OPERATING.md).
groups:
  - name: meshd
    rules:
      - alert: MeshdDown
        expr: up{job="meshd"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "meshd on {{ $labels.instance }} is not responding"
          description: "The node's tasks keep running, but their overlay networks, DNS and published ports do not work. Run `systemctl status meshd` on the node."
      - alert: MeshdNoLeader
        expr: max(meshd_raft_has_leader) < 1 or absent(meshd_raft_has_leader)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The swarm has no Raft leader"
          description: "Tasks keep running. Changes are refused until a quorum (more than half) of the managers is running, unlocked (`meshctl swarm unlock`) and has free disk space."
      # These two cover every error and warning of the dashboard, also those of later versions.
      # The codes that they leave out have alerts of their own below.
      - alert: MeshdError
        expr: >-
          max by (code, subject) (meshd_cluster_findings{result="error",code!~"service_down"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.subject }}: {{ $labels.code }}"
          description: "The dashboard and `meshctl doctor` show the reason and the fix."
      - alert: MeshdWarning
        expr: >-
          max by (code, subject) (meshd_cluster_findings{result="warning",code!~"replicas_missing|crash_loop|update_paused|update_blocked|subnet_nearly_full"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.subject }}: {{ $labels.code }}"
          description: "The dashboard and `meshctl doctor` show the reason and the fix."
      - alert: MeshdManagerBehind
        expr: scalar(max(meshd_raft_commit_index)) - meshd_raft_applied_index > 1000
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Manager {{ $labels.instance }} is {{ $value }} entries behind the Raft log"
      - alert: MeshdCommitsSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(meshd_raft_commit_seconds_bucket[5m]))) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Raft commits take {{ $value }} s (p99) on {{ $labels.instance }}"
          description: "Each commit waits for an fsync on a quorum of managers. Check their disk latency first."
      - alert: MeshdNodeBehind
        expr: scalar(max(meshd_state_version offset 2m)) - meshd_served_state_version > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not applied the latest cluster state"
      - alert: MeshdReconcileFails
        expr: increase(meshd_reconcile_failures_total[5m]) > 3
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot apply the cluster state"
          description: "See `journalctl -u meshd` on the node for the cause."
      - alert: MeshdNodesDown
        expr: meshd_cluster_nodes{state="down"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} swarm nodes are down"
      - alert: MeshdNodesUnknown
        expr: meshd_cluster_nodes{state="unknown"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} swarm nodes have the status Unknown and get no new tasks"
          description: "A disk may be full, or a manager locked. `meshctl node inspect` shows the reason."
      # A disk that is nearly full is a finding. This one warns earlier, and needs no leader.
      - alert: MeshdDiskFillsUp
        expr: >-
          (meshd_disk_free_bytes < 0.15 * (meshd_disk_free_bytes + meshd_disk_used_bytes) and predict_linear(meshd_disk_free_bytes[6h], 86400) <= 0) or (meshd_disk_free_inodes < 0.15 * (meshd_disk_free_inodes + meshd_disk_used_inodes) and predict_linear(meshd_disk_free_inodes[6h], 86400) <= 0)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.directory }} on {{ $labels.instance }} will run out of space or inodes within a day"
          description: "Free some space, or enlarge the file system. From 90 %, `meshctl doctor` shows what takes the Docker Engine's space."
      - alert: MeshdTasksPending
        expr: meshd_cluster_tasks{state="pending"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} tasks are pending because no node can run them"
      - alert: MeshdServiceDown
        expr: max by (service) (meshd_cluster_service_down) == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Service {{ $labels.service }} has no ready task"
          description: "`meshctl doctor` shows the reason."
      - alert: MeshdReplicasMissing
        expr: max by (service) (meshd_cluster_service_missing_replicas unless meshd_cluster_service_down == 1) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Service {{ $labels.service }} is missing {{ $value }} replicas"
          description: "`meshctl doctor` shows the reason."
      - alert: MeshdCrashLoop
        expr: max by (service) (meshd_cluster_service_crash_looping_replicas) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Tasks of service {{ $labels.service }} keep failing soon after their start"
          description: "See `meshctl service logs` and `meshctl service ps --no-trunc`."
      - alert: MeshdSlotWaitsForData
        expr: max by (service, data_node) (meshd_cluster_service_replicas_waiting_for_data) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Service {{ $labels.service }} waits for node {{ $labels.data_node }}, which has its data"
          description: "Make that node ready and active, or run `meshctl service move {{ $labels.service }} NODE`; if the node is lost for good, add `--no-copy`. `meshctl doctor` names the slots."
      - alert: MeshdUpdatePaused
        expr: max by (service) (meshd_cluster_service_update_paused) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The update or rollback of service {{ $labels.service }} is paused"
          description: "Correct the service with `meshctl service update`, or roll it back."
      - alert: MeshdUpdateBlocked
        expr: max by (service) (meshd_cluster_service_update_blocked) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The update or rollback of service {{ $labels.service }} cannot proceed"
          description: "`meshctl doctor` has the reason and the fix."
      - alert: MeshdSubnetNearlyFull
        expr: max by (network) (meshd_cluster_network_free_addresses and meshd_cluster_network_nearly_full == 1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Network {{ $labels.network }} has only {{ $value }} free addresses"
          description: "On a full network new tasks stay pending, and new nodes cannot reach its tasks from their published ports."
      - alert: MeshdPortHeldByAnother
        expr: meshd_port_bound == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot bind published port {{ $labels.port }} of service {{ $labels.service }}: another process uses it"
      - alert: MeshdPortWithoutBackend
        expr: meshd_port_backends == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No task is ready for published port {{ $labels.port }} of service {{ $labels.service }}"
      - alert: MeshdPortFailing
        expr: meshd_port_healthy == 0 and meshd_port_bound == 1 and meshd_port_backends > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Published port {{ $labels.port }} of service {{ $labels.service }} on {{ $labels.instance }} reaches no task"
          description: "`meshctl doctor` names the cause."
      - alert: MeshdFloatingAddressNotHeld
        expr: sum by (address) (meshd_floating_address_held) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node holds floating address {{ $labels.address }}"
          description: "`meshctl doctor` shows the cause."
      - alert: MeshdFloatingAddressConflict
        expr: sum by (address) (meshd_floating_address_held) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} nodes hold floating address {{ $labels.address }}"
          description: "These nodes do not hear each other's ARP or neighbor discovery. Check their switch ports and VLANs."
      - alert: MeshdConnectionsFail
        expr: >-
          sum by (instance, reason) (rate(meshd_ingress_failed_connections_total{reason=~"no_backend|all_backends|limit|share|memory|internal"}[5m])) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is resetting connections to published ports: {{ $labels.reason }}"
      - alert: MeshdForeignFrames
        expr: >-
          sum by (instance, reason) (increase(meshd_dropped_frames_total{reason=~"spoofed_.+|unknown_vtep|not_sealed|bad_tag|replayed"}[10m])) > 100
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is dropping spoofed, replayed or unauthenticated overlay frames: {{ $labels.reason }}"
      - alert: MeshdUnderlayDrops
        expr: >-
          sum by (instance, reason) (rate(meshd_dropped_frames_total{reason=~"underlay_.+|frame_too_big"}[5m])) > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is dropping overlay frames to or from other nodes: {{ $labels.reason }}"
      - alert: MeshdLinkLossy
        expr: avg_over_time(meshd_link_loss_ratio[15m]) > 0.01 and meshd_link_loss_ratio
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The link from {{ $labels.instance }} to {{ $labels.peer }} loses {{ $value | humanizePercentage }} of its packets"
          description: "TCP between these nodes is slow. `meshctl doctor` measures the link."
      - alert: MeshdLinkSlow
        expr: meshd_link_round_trip_seconds > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A round trip from {{ $labels.instance }} to {{ $labels.peer }} takes {{ $value | humanizeDuration }}"
          description: "An upload or a download may fill a router's queue. `meshctl doctor` measures the link."
      - alert: MeshdFlowTableFull
        expr: increase(meshd_dropped_frames_total{reason="flow_table_full"}[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The flow table on {{ $labels.instance }} is full: new connections to virtual IPs are dropped"
      - alert: MeshdGossipDegraded
        expr: meshd_gossip_health_score > 2
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is missing gossip responses from other nodes"
          description: "Check UDP and TCP on port 7946 between the nodes, and the load on this node."
      - alert: MeshdOutsideNamesFail
        expr: rate(meshd_dns_forward_events_total{event="failed"}[5m]) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is failing external DNS queries"
          description: "The node's DNS resolvers are not responding, or tasks that are only on internal networks are querying external names."
      - alert: MeshdLogLinesLost
        expr: increase(meshd_lost_log_lines_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "meshd on {{ $labels.instance }} is dropping log lines: {{ $labels.kind }}"
          description: "Nothing reads meshd's standard error. Check journald on the node."
      - alert: MeshdLoopFailing
        expr: meshd_loop_failing == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The loop {{ $labels.loop }} of meshd on {{ $labels.instance }} is failing or stuck"
          description: "`meshctl doctor --local` on the node shows its problem."
      - alert: MeshdDescriptors
        expr: process_open_fds{job="meshd"} / process_max_fds{job="meshd"} > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "meshd on {{ $labels.instance }} is near its limit of open files"
      - alert: MeshdStateNearLimit
        expr: max(meshd_state_size_bytes / meshd_state_limit_bytes) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The cluster state is at {{ $value | humanizePercentage }} of its size limit"
          description: "At the limit, new services, replicas, configs and secrets are refused. `meshctl doctor` shows what uses the space and how to raise the limit."
      - alert: MeshdCertificateNotRenewed
        expr: time() - meshd_certificate_renewal_timestamp_seconds > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not renewed its TLS certificate"
          description: "Renewal is due before half of a certificate's lifetime has passed. A node whose certificate expires must rejoin the swarm. See `journalctl -u meshd` on the node for the cause."
      - alert: MeshdHeapFull
        expr: jvm_memory_used_bytes{job="meshd",area="heap"} / jvm_memory_max_bytes{job="meshd",area="heap"} > 0.95
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The heap of meshd on {{ $labels.instance }} is nearly full"
