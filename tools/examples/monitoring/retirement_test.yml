# promtool test rules retirement_test.yml
# These tests cover days, so they have a long interval. Each lists the services that page.
rule_files: [alerts.yml]
evaluation_interval: 20m
tests:
  - name: agent a retires services at 1h, and is then stopped; agent b keeps running
    interval: 20m
    input_series:
      - {series: 'muster_info{job="x", instance="a", cluster="shop"}', values: '1x3 stale'}
      - {series: 'muster_info{job="x", instance="b", cluster="shop"}', values: '1x160'}
      # It is delisted later than the last report of its retirement.
      - series: 'muster_service_instances{job="x", instance="b", service="old", status="up"}'
        values: '1x2 0x3 stale'
      - {series: 'muster_service_retired{job="x", instance="a", service="old"}', values: '_x3 1'}
      # An instance stays registered on another host, and is down for days.
      - series: 'muster_service_instances{job="x", instance="b", service="kept", status="up"}'
        values: '1x2 0x157'
      - {series: 'muster_service_retired{job="x", instance="a", service="kept"}', values: '_x3 1'}
      # Agent b still reports it as up, and the target of agent a has its own "service" label.
      - series: 'muster_service_instances{job="x", instance="b", service="late", status="up"}'
        values: '1x3 stale'
      - series: >-
          muster_service_retired{job="x", instance="a", service="t", exported_service="late"}
        values: '_x3 1'
      # It is up again at 2h, and has an outage from 3h on.
      - series: 'muster_service_instances{job="x", instance="b", service="back", status="up"}'
        values: '1x2 0x2 1x2 0x151'
      - {series: 'muster_service_retired{job="x", instance="a", service="back"}', values: '_x3 1'}
      # It is up again at 2h, and disappears at 3h.
      - series: 'muster_service_instances{job="x", instance="b", service="gone", status="up"}'
        values: '1x2 0x2 1x2 stale'
      - {series: 'muster_service_retired{job="x", instance="a", service="gone"}', values: '_x3 1'}
      # The same, but it is retired again at 5h.
      - series: 'muster_service_instances{job="x", instance="b", service="twice", status="up"}'
        values: '1x2 0x2 1x2 stale'
      - {series: 'muster_service_retired{job="x", instance="a", service="twice"}', values: '_x3 1'}
      - {series: 'muster_service_retired{job="x", instance="b", service="twice"}', values: '_x15 1'}
      # It is only stopped here, and retired in another cluster.
      - series: 'muster_service_instances{job="x", instance="b", service="idle", status="up"}'
        values: '1x2 0 stale'
      - {series: 'muster_info{job="x", instance="c", cluster="test"}', values: '1x160'}
      - {series: 'muster_service_retired{job="x", instance="c", service="idle"}', values: '_x3 1'}
    promql_expr_test:
      - expr: &pages count by (service) (ALERTS{alertname="MusterServiceDown", alertstate="firing"})
        eval_time: 100m
        exp_samples: [&idle {labels: '{service="idle"}', value: 1}]
      - expr: *pages
        eval_time: 4h
        exp_samples:
          - *idle
          - &back {labels: '{service="back"}', value: 1}
          - &gone {labels: '{service="gone"}', value: 1}
          - {labels: '{service="twice"}', value: 1}
      - {expr: *pages, eval_time: 6h, exp_samples: [*idle, *back, *gone]}
      - {expr: *pages, eval_time: 24h, exp_samples: [*idle, *back, *gone]}
      - {expr: *pages, eval_time: 52h, exp_samples: [*back]}
      # The first three are not even pending at any time.
      - expr: count_over_time(ALERTS{service=~"old|kept|late"}[3d])
        eval_time: 52h
        exp_samples: []
