# SPDX-License-Identifier: Apache-2.0
# Prometheus alerts for coordinators. Each mesh is one job, named vcp or vcp-NAME.
#
# Alerts about a mesh have no `instance`, so that a takeover does not raise them anew.
# last_over_time bridges the gap that a restart leaves, which would otherwise reset `for`.
groups:
  - name: vcp
    rules:
      # Only a coordinator that leads has vcp_build_info.
      - alert: VcpMeshDown
        expr: group by (job) (up{job=~"vcp(-.+)?"}) unless on (job) vcp_build_info
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: No coordinator serves the mesh {{ $labels.job }}.
          description: Read the target's error in Prometheus, and `journalctl -u vcpd`.
          runbook_url: file:///usr/share/doc/vcpd/operating/monitoring.md#vcpmeshdown

      - alert: VcpCannotWrite
        expr: min by (job) (vcp_writable) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The mesh {{ $labels.job }} refuses new work.
          description: Ask /readyz for the reason, which is usually the disk or the database.
          runbook_url: file:///usr/share/doc/vcpd/operating/monitoring.md#vcpcannotwrite

      - alert: VcpBucketDown
        expr: min by (job) (vcp_bucket_up) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The mesh {{ $labels.job }} cannot use its bucket.
          description: The coordinator's log has the bucket's error.
          runbook_url: file:///usr/share/doc/vcpd/operating/monitoring.md#vcpbucketdown

      - alert: VcpSeveralLeaders
        expr: count by (job) (vcp_build_info) > 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Several coordinators lead in the job {{ $labels.job }}.
          description: Check that the job has only one mesh, and its database only one primary.
          runbook_url: file:///usr/share/doc/vcpd/operating/monitoring.md#vcpseveralleaders

      # A restart clears these gauges but not their cause, so the alert outlasts it.
      - alert: VcpWitnessAlarm
        expr: |
          max by (job, witness) (max_over_time(vcp_witness_alarm[1h])) == 1
          or max by (job, witness) (max_over_time(vcp_witness_forgot[1h])) == 1
        labels: {severity: critical}
        annotations:
          summary: The witness {{ $labels.witness }} contradicts the log of {{ $labels.job }}.
          description: The coordinator's log says whether it has seen a fork or has forgotten the log.
          runbook_url: file:///usr/share/doc/vcpd/operating/monitoring.md#vcpwitnessalarm

      # A long queue is no fault while tasks run.
      - alert: VcpTasksStuck
        expr: |
          max by (job, reason) (last_over_time(
            vcp_tasks_waiting_oldest_age_seconds{reason="eligible_nodes"}[5m])) > 300
          or (
            max by (job, reason) (last_over_time(
              vcp_tasks_waiting_oldest_age_seconds{reason=~"free_slots|turn|reservation"}[5m])) > 300
            unless on (job) max_over_time(vcp_tasks{state="running"}[5m]) > 0
          )
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Tasks of {{ $labels.job }} have waited for up to {{ $value | humanizeDuration }}.
          description: List them with `vcp tasks --waiting-for {{ $labels.reason }}`.
          runbook_url: file:///usr/share/doc/vcpd/operating/monitoring.md#vcptasksstuck

      # The other reasons are faults of a user's program or limits.
      - alert: VcpNodesFailTasks
        expr: |
          sum by (job, reason) (increase(vcp_task_failures_total{
            reason=~"node_error|node_lost|handed_back|no_agreement|refuted"}[30m])) > 0
        labels: {severity: warning}
        annotations:
          summary: Tasks of {{ $labels.job }} have failed with {{ $labels.reason }}.
          description: Find them with `vcp tasks --status failed`, and check the nodes that ran them.
          runbook_url: file:///usr/share/doc/vcpd/operating/monitoring.md#vcpnodesfailtasks

      # Probation lasts as long as a node stays away, so only a rise is news.
      - alert: VcpNodeCaught
        expr: |
          max by (job) (vcp_nodes_on_probation)
          > min by (job) (min_over_time(vcp_nodes_on_probation[1h]))
        labels: {severity: warning}
        annotations:
          summary: A node of {{ $labels.job }} was caught with a wrong result.
          description: Find it with `vcp nodes list --probation`, and repair the suspect results.
          runbook_url: file:///usr/share/doc/vcpd/operating/monitoring.md#vcpnodecaught

      # The coordinator refuses work at its reserve, which is at most 5% of the disk.
      - alert: VcpDiskAlmostFull
        expr: |
          last_over_time(vcp_disk_free_bytes[5m]) / last_over_time(vcp_disk_size_bytes[5m]) < 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Only {{ $value | humanizePercentage }} of the disk of {{ $labels.instance }} is free.
          description: Free some space. `vcp usage` shows who stores the most.
          runbook_url: file:///usr/share/doc/vcpd/operating/monitoring.md#vcpdiskalmostfull

      - alert: VcpSlowCommits
        expr: |
          histogram_quantile(0.99, sum by (job, le) (rate(vcp_commit_seconds_bucket[5m]))) > 0.1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: One commit in a hundred of {{ $labels.job }} takes {{ $value | humanizeDuration }}.
          description: Look for other load on the disk or the database.
          runbook_url: file:///usr/share/doc/vcpd/operating/monitoring.md#vcpslowcommits

      # systemd restarts a coordinator too quickly for VcpMeshDown.
      - alert: VcpRestarting
        expr: changes(process_start_time_seconds{job=~"vcp(-.+)?"}[30m]) > 3
        labels: {severity: warning}
        annotations:
          summary: The coordinator {{ $labels.instance }} keeps restarting.
          description: Read why it exits in `journalctl -u vcpd`.
          runbook_url: file:///usr/share/doc/vcpd/operating/monitoring.md#vcprestarting

      # Targets are scraped at different moments, so a standby is compared with an older position.
      - alert: VcpStandbyUnready
        expr: |
          (up{job=~"vcp(-.+)?"} == 0 and on (job) vcp_leads == 1)
          or vcp_log_position < on (job) group_left max by (job) (vcp_log_position offset 5m)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The standby {{ $labels.instance }} of {{ $labels.job }} is down or behind.
          description: Read its log, and check its connection to the database.
          runbook_url: file:///usr/share/doc/vcpd/operating/monitoring.md#vcpstandbyunready

      - alert: VcpWitnessDown
        expr: max by (job, witness) (last_over_time(vcp_witness_up[5m])) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The witness {{ $labels.witness }} does not cosign the log of {{ $labels.job }}.
          description: The coordinator's log has the witness's error.
          runbook_url: file:///usr/share/doc/vcpd/operating/monitoring.md#vcpwitnessdown

      - alert: VcpNotMonitored
        expr: |
          group by (job) (vcp_build_info) unless on (job) up{job=~"vcp(-.+)?"}
          or absent(up{job=~"vcp(-.+)?"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: An outage of a mesh would go unnoticed.
          description: Scrape each mesh in a job named vcp or vcp-NAME.
          runbook_url: file:///usr/share/doc/vcpd/operating/monitoring.md#vcpnotmonitored
