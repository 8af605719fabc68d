# SPDX-License-Identifier: Apache-2.0
# Run with `promtool test rules alerts_test.yml`.
#
# Each test plays half an hour of several meshes, with one sample a minute, and counts the minutes
# in which the alert fired. It must never fire for a job with "quiet" in its name. `stale` is a
# failed scrape, as in a restart.
rule_files: [alerts.yml]
tests:
  - name: VcpMeshDown
    interval: 1m
    input_series:
      - {series: 'up{job="vcp", instance="a"}', values: 1x9 0x20}
      - {series: 'vcp_build_info{job="vcp", instance="a"}', values: 1x9 stale}
      - {series: 'up{job="vcp-only-standby", instance="a"}', values: 1x30}
      - {series: 'up{job="vcp-quiet-restart", instance="a"}', values: 1x9 0 1x20}
      - {series: 'vcp_build_info{job="vcp-quiet-restart", instance="a"}', values: 1x9 stale 1x20}
      - {series: 'up{job="vcp-quiet-takeover", instance="a"}', values: 1x9 0x20}
      - {series: 'up{job="vcp-quiet-takeover", instance="b"}', values: 1x30}
      - {series: 'vcp_build_info{job="vcp-quiet-takeover", instance="a"}', values: 1x9 stale}
      - {series: 'vcp_build_info{job="vcp-quiet-takeover", instance="b"}', values: _x11 1x20}
      - {series: 'up{job="quiet-other-service", instance="a"}', values: 0x30}
    promql_expr_test:
      - expr: sum without (alertname, alertstate, severity)
          (count_over_time(ALERTS{alertname="VcpMeshDown", alertstate="firing"}[1h]))
        eval_time: 30m
        exp_samples:
          - {labels: '{job="vcp"}', value: 19}
          - {labels: '{job="vcp-only-standby"}', value: 29}

  - name: VcpCannotWrite
    interval: 1m
    input_series:
      - {series: 'vcp_writable{job="vcp", instance="a"}', values: 1x9 0x20}
      - {series: 'vcp_writable{job="vcp-quiet-brief", instance="a"}', values: 1x9 0 1x20}
    promql_expr_test:
      - expr: sum without (alertname, alertstate, severity)
          (count_over_time(ALERTS{alertname="VcpCannotWrite", alertstate="firing"}[1h]))
        eval_time: 30m
        exp_samples:
          - {labels: '{job="vcp"}', value: 20}

  - name: VcpBucketDown
    interval: 1m
    input_series:
      - {series: 'vcp_bucket_up{job="vcp", instance="a"}', values: 1x9 0x20}
      - {series: 'vcp_bucket_up{job="vcp-quiet-brief", instance="a"}', values: 1x9 0 0 1x20}
    promql_expr_test:
      - expr: sum without (alertname, alertstate, severity)
          (count_over_time(ALERTS{alertname="VcpBucketDown", alertstate="firing"}[1h]))
        eval_time: 30m
        exp_samples:
          - {labels: '{job="vcp"}', value: 16}

  - name: VcpSeveralLeaders
    interval: 1m
    input_series:
      - {series: 'vcp_build_info{job="vcp", instance="a"}', values: 1x30}
      - {series: 'vcp_build_info{job="vcp", instance="b"}', values: 1x30}
      - {series: 'vcp_build_info{job="vcp-quiet-takeover", instance="a"}', values: 1x10 stale}
      - {series: 'vcp_build_info{job="vcp-quiet-takeover", instance="b"}', values: _x10 1x20}
    promql_expr_test:
      - expr: sum without (alertname, alertstate, severity)
          (count_over_time(ALERTS{alertname="VcpSeveralLeaders", alertstate="firing"}[1h]))
        eval_time: 30m
        exp_samples:
          - {labels: '{job="vcp"}', value: 26}

  - name: VcpWitnessAlarm
    interval: 1m
    input_series:
      - series: vcp_witness_alarm{job="vcp", instance="a", witness="forked"}
        values: 0x9 1 stale 0x20
      - {series: 'vcp_witness_forgot{job="vcp", instance="a", witness="forked"}', values: 0x30}
      - {series: 'vcp_witness_alarm{job="vcp", instance="a", witness="forgetful"}', values: 0x30}
      - series: vcp_witness_forgot{job="vcp", instance="a", witness="forgetful"}
        values: 0x9 1x20
      - series: vcp_witness_alarm{job="vcp-quiet-honest", instance="a", witness="w"}
        values: 0x30
    promql_expr_test:
      - expr: sum without (alertname, alertstate, severity)
          (count_over_time(ALERTS{alertname="VcpWitnessAlarm", alertstate="firing"}[1h]))
        eval_time: 30m
        exp_samples:
          - {labels: '{job="vcp", witness="forked"}', value: 21}
          - {labels: '{job="vcp", witness="forgetful"}', value: 21}

  - name: VcpTasksStuck
    interval: 1m
    input_series:
      - series: vcp_tasks_waiting_oldest_age_seconds{job="vcp", instance="a", reason="eligible_nodes"}
        values: 0+60x19 stale
      - series: vcp_tasks_waiting_oldest_age_seconds{job="vcp", instance="b", reason="eligible_nodes"}
        values: _x22 1320+60x8
      - {series: 'vcp_tasks{job="vcp", instance="a", state="running"}', values: 8x30}
      - series: vcp_tasks_waiting_oldest_age_seconds{job="vcp-paused", instance="a", reason="free_slots"}
        values: 0+60x30
      - {series: 'vcp_tasks{job="vcp-paused", instance="a", state="running"}', values: 0x30}
      - series: vcp_tasks_waiting_oldest_age_seconds{job="vcp-quiet-busy", instance="a", reason="free_slots"}
        values: 0+60x30
      - {series: 'vcp_tasks{job="vcp-quiet-busy", instance="a", state="running"}', values: 8x30}
      - series: vcp_tasks_waiting_oldest_age_seconds{job="vcp-quiet-pipeline", instance="a", reason="other_tasks"}
        values: 0+60x30
      - series: vcp_tasks_waiting_oldest_age_seconds{job="vcp-quiet-node-reboots", instance="a", reason="eligible_nodes"}
        values: 0x9 9000x3 0x20
    promql_expr_test:
      - expr: sum without (alertname, alertstate, severity)
          (count_over_time(ALERTS{alertname="VcpTasksStuck", alertstate="firing"}[1h]))
        eval_time: 30m
        exp_samples:
          - {labels: '{job="vcp", reason="eligible_nodes"}', value: 15}
          - {labels: '{job="vcp-paused", reason="free_slots"}', value: 15}

  - name: VcpNodesFailTasks
    interval: 1m
    input_series:
      - series: vcp_task_failures_total{job="vcp", instance="a", reason="node_lost"}
        values: 0x9 1x20
      - series: vcp_task_failures_total{job="vcp-quiet-restart", instance="a", reason="node_lost"}
        values: 7x9 stale 0x20
      - series: vcp_task_failures_total{job="vcp-quiet-own-fault", instance="a", reason="trap"}
        values: 0+9x30
    promql_expr_test:
      - expr: sum without (alertname, alertstate, severity)
          (count_over_time(ALERTS{alertname="VcpNodesFailTasks", alertstate="firing"}[1h]))
        eval_time: 30m
        exp_samples:
          - {labels: '{job="vcp", reason="node_lost"}', value: 21}

  - name: VcpNodeCaught
    interval: 1m
    input_series:
      - {series: 'vcp_nodes_on_probation{job="vcp", instance="a"}', values: 1x9 2x20}
      - {series: 'vcp_nodes_on_probation{job="vcp-quiet-released", instance="a"}', values: 2x9 1x20}
      - series: vcp_nodes_on_probation{job="vcp-quiet-takeover", instance="a"}
        values: 1x9 stale
      - series: vcp_nodes_on_probation{job="vcp-quiet-takeover", instance="b"}
        values: _x11 1x20
    promql_expr_test:
      - expr: sum without (alertname, alertstate, severity)
          (count_over_time(ALERTS{alertname="VcpNodeCaught", alertstate="firing"}[1h]))
        eval_time: 30m
        exp_samples:
          - {labels: '{job="vcp"}', value: 21}

  - name: VcpDiskAlmostFull
    interval: 1m
    input_series:
      - {series: 'vcp_disk_free_bytes{job="vcp", instance="a"}', values: 9x14 stale 9x15}
      - {series: 'vcp_disk_size_bytes{job="vcp", instance="a"}', values: 100x14 stale 100x15}
      - {series: 'vcp_disk_free_bytes{job="vcp-quiet-enough", instance="a"}', values: 11x30}
      - {series: 'vcp_disk_size_bytes{job="vcp-quiet-enough", instance="a"}', values: 100x30}
    promql_expr_test:
      - expr: sum without (alertname, alertstate, severity)
          (count_over_time(ALERTS{alertname="VcpDiskAlmostFull", alertstate="firing"}[1h]))
        eval_time: 30m
        exp_samples:
          - {labels: '{job="vcp", instance="a"}', value: 21}

  - name: VcpSlowCommits
    interval: 1m
    input_series:
      - {series: 'vcp_commit_seconds_bucket{job="vcp", instance="a", le="0.1"}', values: 0+95x30}
      - {series: 'vcp_commit_seconds_bucket{job="vcp", instance="a", le="0.3"}', values: 0+100x30}
      - {series: 'vcp_commit_seconds_bucket{job="vcp", instance="a", le="+Inf"}', values: 0+100x30}
      - series: vcp_commit_seconds_bucket{job="vcp-quiet-one-stall", instance="a", le="0.1"}
        values: 0+100x9 950+100x20
      - series: vcp_commit_seconds_bucket{job="vcp-quiet-one-stall", instance="a", le="0.3"}
        values: 0+100x30
      - series: vcp_commit_seconds_bucket{job="vcp-quiet-one-stall", instance="a", le="+Inf"}
        values: 0+100x30
      - series: vcp_commit_seconds_bucket{job="vcp-quiet-idle", instance="a", le="0.3"}
        values: 0x30
      - series: vcp_commit_seconds_bucket{job="vcp-quiet-idle", instance="a", le="+Inf"}
        values: 5x30
    promql_expr_test:
      - expr: sum without (alertname, alertstate, severity)
          (count_over_time(ALERTS{alertname="VcpSlowCommits", alertstate="firing"}[1h]))
        eval_time: 30m
        exp_samples:
          - {labels: '{job="vcp"}', value: 15}

  - name: VcpRestarting
    interval: 1m
    input_series:
      - series: process_start_time_seconds{job="vcp", instance="a"}
        values: 1x9 2 stale 3 4 5x20
      - series: process_start_time_seconds{job="vcp-quiet-upgrade", instance="a"}
        values: 1x9 stale 2x20
      - series: process_start_time_seconds{job="quiet-other-service", instance="a"}
        values: 1+1x30
    promql_expr_test:
      - expr: sum without (alertname, alertstate, severity)
          (count_over_time(ALERTS{alertname="VcpRestarting", alertstate="firing"}[1h]))
        eval_time: 30m
        exp_samples:
          - {labels: '{job="vcp", instance="a"}', value: 17}

  - name: VcpStandbyUnready
    interval: 1m
    input_series:
      - {series: 'vcp_leads{job="vcp", instance="a"}', values: 1x30}
      - {series: 'up{job="vcp", instance="down"}', values: 0x30}
      - {series: 'vcp_log_position{job="vcp", instance="a"}', values: 0+900x30}
      - {series: 'vcp_log_position{job="vcp", instance="behind"}', values: 0x30}
      - {series: 'vcp_log_position{job="vcp-quiet-follows", instance="a"}', values: 90+100x30}
      - {series: 'vcp_log_position{job="vcp-quiet-follows", instance="b"}', values: 0+100x30}
      - {series: 'up{job="vcp-quiet-has-no-standby", instance="a"}', values: 0x30}
    promql_expr_test:
      - expr: sum without (alertname, alertstate, severity)
          (count_over_time(ALERTS{alertname="VcpStandbyUnready", alertstate="firing"}[1h]))
        eval_time: 30m
        exp_samples:
          - {labels: '{job="vcp", instance="down"}', value: 21}
          - {labels: '{job="vcp", instance="behind"}', value: 15}

  - name: VcpWitnessDown
    interval: 1m
    input_series:
      - {series: 'vcp_witness_up{job="vcp", instance="a", witness="w"}', values: 0x14 stale 0x15}
      - series: vcp_witness_up{job="vcp-quiet-restart", instance="a", witness="w"}
        values: 1x9 stale 0 1x20
    promql_expr_test:
      - expr: sum without (alertname, alertstate, severity)
          (count_over_time(ALERTS{alertname="VcpWitnessDown", alertstate="firing"}[1h]))
        eval_time: 30m
        exp_samples:
          - {labels: '{job="vcp", witness="w"}', value: 21}

  - name: VcpNotMonitored
    interval: 1m
    input_series:
      - {series: 'vcp_build_info{job="misnamed", instance="a"}', values: 1x30}
      - {series: 'up{job="misnamed", instance="a"}', values: 1x30}
      - {series: 'vcp_build_info{job="vcp-quiet-added-late", instance="a"}', values: _x15 1x15}
      - {series: 'up{job="vcp-quiet-added-late", instance="a"}', values: _x15 1x15}
    promql_expr_test:
      - expr: sum without (alertname, alertstate, severity)
          (count_over_time(ALERTS{alertname="VcpNotMonitored", alertstate="firing"}[1h]))
        eval_time: 30m
        exp_samples:
          - {labels: '{job="misnamed"}', value: 21}
          - {labels: '{}', value: 5}
