# promtool test rules alerts_test.yml
rule_files: [alerts.yml]
evaluation_interval: 30s
tests:
  - name: one member fails, and one agent is cut off and sees all others as failed
    interval: 30s
    input_series:
      - {series: 'muster_info{job="muster", instance="a", cluster="blue"}', values: '1x20'}
      - {series: 'muster_info{job="muster", instance="b", cluster="blue"}', values: '1x20'}
      - {series: 'muster_info{job="muster", instance="c", cluster="blue"}', values: '1x20'}
      - {series: 'muster_members{job="muster", instance="a", status="failed"}', values: '0x3 1x16'}
      - {series: 'muster_members{job="muster", instance="b", status="failed"}', values: '0x3 1x16'}
      - {series: 'muster_members{job="muster", instance="c", status="failed"}', values: '3x20'}
      - {series: 'muster_members{job="muster", instance="a", status="alive"}', values: '4x3 3x16'}
      - {series: 'muster_members{job="muster", instance="b", status="alive"}', values: '4x3 3x16'}
      - {series: 'muster_members{job="muster", instance="c", status="alive"}', values: '1x20'}
      - {series: 'muster_isolated{job="muster", instance="a"}', values: '0x20'}
      - {series: 'muster_isolated{job="muster", instance="c"}', values: '1x20'}
      - series: 'muster_member_failed{job="muster", instance="a", member="web-3"}'
        values: '_x4 1x16'
      - {series: 'muster_member_failed{job="muster", instance="c", member="web-1"}', values: '1x20'}
    alert_rule_test:
      - {eval_time: 1m, alertname: MusterMembersFailed}
      - eval_time: 5m
        alertname: MusterMembersFailed
        exp_alerts:
          - exp_labels: {severity: page, cluster: blue}
            exp_annotations:
              summary: 'failed members in cluster blue: 1 (web-3)'
              description: >
                Run "muster why web-3" to see why it failed, and "muster members --status failed"
                to list all failed members. If that host is permanently gone, remove it with "muster
                force-leave web-3".
      - {eval_time: 5m, alertname: MusterMostMembersGone}
      - {eval_time: 30s, alertname: MusterAgentCutOff}
      - eval_time: 2m
        alertname: MusterAgentCutOff
        exp_alerts:
          - exp_labels: {severity: page, job: muster, instance: c}
            exp_annotations:
              summary: 'c is isolated from all other members'
              description: >
                Its member list may be stale. Check its network, and that port 7946 is open for UDP
                and TCP.

  - name: two agents count different numbers of failed members, and name none, as in 1.0.0
    interval: 30s
    input_series:
      - {series: 'muster_info{job="muster", instance="a", cluster="blue"}', values: '1x20'}
      - {series: 'muster_info{job="muster", instance="b", cluster="blue"}', values: '1x20'}
      - {series: 'muster_members{job="muster", instance="a", status="failed"}', values: '0x20'}
      - {series: 'muster_members{job="muster", instance="b", status="failed"}', values: '41x20'}
      - {series: 'muster_isolated{job="muster", instance="b"}', values: '0x9 1x10'}
    alert_rule_test:
      - eval_time: 4m
        alertname: MusterMembersFailed
        exp_alerts:
          - exp_labels: {severity: page, cluster: blue}
            exp_annotations:
              summary: 'failed members in cluster blue: 41'
              description: >
                List them with "muster members --status failed", and run "muster why" with a
                member's name to see why it failed. If a host is permanently gone, remove it with
                "muster force-leave".
      - {eval_time: 8m, alertname: MusterMembersFailed}

  - name: the link of ams breaks for a while; c stands there, and the target b has a label "zone"
    interval: 30s
    input_series:
      - {series: 'muster_info{job="muster", instance="a", cluster="blue"}', values: '1x20'}
      - series: 'muster_info{job="muster", instance="b", cluster="blue", zone="x"}'
        values: '1x20'
      - {series: 'muster_info{job="muster", instance="c", cluster="blue"}', values: '1x20'}
      - {series: 'muster_zone_lost{job="muster", instance="a", zone="ams"}', values: '0 1x8 0x10'}
      - {series: 'muster_zone_lost{job="muster", instance="a", zone="fra"}', values: '0x20'}
      - {series: 'muster_zone_lost{job="muster", instance="c", zone="ams"}', values: '0x20'}
      - {series: 'muster_zone_lost{job="muster", instance="c", zone="fra"}', values: '0 1x8 0x10'}
      - series: 'muster_zone_lost{job="muster", instance="b", zone="x", exported_zone="ams"}'
        values: '0 1x8 0x10'
      - series: 'muster_zone_lost{job="muster", instance="b", zone="x", exported_zone="fra"}'
        values: '0x20'
    alert_rule_test:
      - {eval_time: 30s, alertname: MusterZoneLost}
      - eval_time: 2m
        alertname: MusterZoneLost
        exp_alerts:
          - exp_labels: {severity: page, cluster: blue, zone: ams}
            exp_annotations:
              summary: 'zone ams of cluster blue is lost'
              description: >
                Run "muster doctor" to see when its members failed. Check the network link to that
                zone and the power of its hosts.
      - {eval_time: 6m, alertname: MusterZoneLost}

  - name: a split network, of which Prometheus sees the smaller side
    interval: 30s
    input_series:
      - {series: 'muster_info{job="muster", instance="a", cluster="blue"}', values: '1x9'}
      - {series: 'muster_info{job="muster", instance="b", cluster="blue"}', values: '1x9'}
      - {series: 'muster_members{job="muster", instance="a", status="failed"}', values: '3x9'}
      - {series: 'muster_members{job="muster", instance="b", status="failed"}', values: '3x9'}
      - {series: 'muster_members{job="muster", instance="a", status="alive"}', values: '1x9'}
      - {series: 'muster_members{job="muster", instance="b", status="alive"}', values: '1x9'}
      - {series: 'muster_members{job="muster", instance="a", status="suspect"}', values: '1x9'}
      - {series: 'muster_isolated{job="muster", instance="a"}', values: '0x9'}
      - {series: 'muster_isolated{job="muster", instance="b"}', values: '0x9'}
    alert_rule_test:
      - eval_time: 30s
        alertname: MusterMostMembersGone
        exp_alerts:
          - exp_labels: {severity: page, cluster: blue}
            exp_annotations:
              summary: 'more than half of the members of cluster blue have failed'
              description: >
                Either these members are down, or there is a network partition. Compare the output
                of "muster members" on hosts on both sides.

  - name: a cluster that is well, in which lists differ for a moment
    interval: 30s
    input_series:
      - {series: 'muster_info{job="muster", instance="a", cluster="blue"}', values: '1x30'}
      - {series: 'muster_members{job="muster", instance="a", status="failed"}', values: '0x30'}
      - {series: 'muster_members{job="muster", instance="a", status="alive"}', values: '4x30'}
      - {series: 'muster_isolated{job="muster", instance="a"}', values: '0x30'}
      - {series: 'muster_agreement_peers{job="muster", instance="a"}', values: '3x30'}
      - {series: 'muster_agreement_agreeing{job="muster", instance="a"}', values: '3 2x3 3x4 2x20'}
    alert_rule_test:
      - {eval_time: 10m, alertname: MusterMembersFailed}
      - {eval_time: 10m, alertname: MusterMostMembersGone}
      - {eval_time: 10m, alertname: MusterAgentCutOff}
      - {eval_time: 4m, alertname: MusterPeersDisagree}
      - eval_time: 12m
        alertname: MusterPeersDisagree
        exp_alerts:
          - exp_labels: {severity: warning, job: muster, instance: a}
            exp_annotations:
              summary: 'peers of a have had a different member list for 5 minutes'
              description: >
                The network between some hosts is impaired. Run "muster status" on that host to list
                the peers that disagree.

  - name: the scraped agents die one after the other
    interval: 30s
    input_series:
      - {series: 'up{job="muster", instance="a"}', values: '1 0x30'}
      - {series: 'up{job="muster", instance="b"}', values: '1x10 0x20'}
    alert_rule_test:
      - {eval_time: 4m, alertname: MusterNoAgentScraped}
      - eval_time: 10m
        alertname: MusterNoAgentScraped
        exp_alerts:
          - exp_labels: {severity: page, job: muster}
            exp_annotations:
              summary: 'Prometheus cannot scrape any agent in job muster'
              description: &check_the_hosts >
                The other alerts cannot fire. Check that the scraped hosts are up, and check their
                "http", "http-read" and "http-hosts" settings.

  - name: a service dies, and later leaves the lists
    interval: 1m
    input_series:
      - {series: 'muster_info{job="muster", instance="a", cluster="shop"}', values: '1x60'}
      - series: 'muster_service_instances{job="muster", instance="a", service="web", status="up"}'
        values: '2 1x3 0x10 stale'
      - series: 'muster_service_instances{job="muster", instance="a", service="db", status="up"}'
        values: '1x60'
      # A standby that fails its health check raises no alert.
      - series: 'muster_service_instances{job="muster", instance="a", service="db", status="down"}'
        values: '1x60'
    alert_rule_test:
      - {eval_time: 4m, alertname: MusterServiceDown}
      - eval_time: 8m
        alertname: MusterServiceDown
        exp_alerts: &web_is_down
          - exp_labels: {severity: page, cluster: shop, service: web}
            exp_annotations:
              summary: 'no instance of web is up in cluster shop'
              description: >
                To find the cause, run "muster why web" or "muster history web". If the service is
                no longer needed, run "muster deregister web --retire" on a scraped host.
      - {eval_time: 50m, alertname: MusterServiceDown, exp_alerts: *web_is_down}

  - name: a crash loop is reported once, although its instance is up and two agents see it
    interval: 1m
    input_series:
      - {series: 'muster_info{job="x", instance="a", cluster="shop"}', values: '1x20'}
      - {series: 'muster_info{job="x", instance="b", cluster="shop"}', values: '1x20'}
      - series: 'muster_service_instances{job="x", instance="a", service="web", status="up"}'
        values: '1x20'
      - series: >-
          muster_service_problems{job="x", instance="a", service="web", problem="crash_loop"}
        values: '0x3 1x10 stale'
      - series: >-
          muster_service_problems{job="x", instance="b", service="target", exported_service="web",
          problem="crash_loop"}
        values: '0x3 1x10 stale'
      - series: 'muster_service_problems{job="x", instance="a", service="db", problem="broken"}'
        values: '1x20'
    alert_rule_test:
      - {eval_time: 3m, alertname: MusterCrashLoop}
      - eval_time: 6m
        alertname: MusterCrashLoop
        exp_alerts:
          - exp_labels: {severity: warning, cluster: shop, service: web, problem: crash_loop}
            exp_annotations:
              summary: an instance of web in cluster shop keeps going down
              description: >
                It has crashed or failed its health check at least three times. Run "muster why web"
                to find the instance and the cause, and "muster history web" to see the earlier
                failures.
      - {eval_time: 6m, alertname: MusterServiceDown}
      - {eval_time: 16m, alertname: MusterCrashLoop}

  - name: one job has three clusters; red loses power, and green leaves the service discovery
    interval: 1m
    input_series:
      - {series: 'muster_info{job="x", instance="a", cluster="blue"}', values: '1x20 stale'}
      - {series: 'muster_info{job="x", instance="b", cluster="red"}', values: '1x5 stale'}
      - {series: 'muster_info{job="x", instance="c", cluster="green"}', values: '1x5 stale'}
      - {series: 'up{job="x", instance="a"}', values: '1x20 0x10'}
      - {series: 'up{job="x", instance="b"}', values: '1x5 0x25'}
      - {series: 'up{job="x", instance="c"}', values: '1x5 stale'}
      - {series: 'up{job="x", instance="no-agent"}', values: '1x30'}
      - {series: 'up{job="other", instance="d"}', values: '0x30'}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterClusterLost}
      - eval_time: 8m
        alertname: MusterClusterLost
        exp_alerts:
          - exp_labels: {severity: page, cluster: green}
            exp_annotations:
              summary: 'Prometheus cannot scrape any agent in cluster green'
              description: &cluster_is_lost >
                Its hosts are down, unreachable or no longer scrape targets, so no other alert can
                fire for this cluster. If you have decommissioned it, silence this alert for a day.
          - exp_labels: {severity: page, cluster: red}
            exp_annotations:
              summary: 'Prometheus cannot scrape any agent in cluster red'
              description: *cluster_is_lost
      - {eval_time: 15m, alertname: MusterNoAgentScraped}
      - eval_time: 25m
        alertname: MusterNoAgentScraped
        exp_alerts:
          - exp_labels: {severity: page, job: x}
            exp_annotations:
              summary: 'Prometheus cannot scrape any agent in job x'
              description: *check_the_hosts

  - name: no agent responds in the first minutes
    interval: 1m
    input_series:
      - {series: 'up{job="x", instance="a"}', values: '0x4 1x5'}
      - {series: 'muster_info{job="x", instance="a", cluster="blue"}', values: '_x5 1x5'}
    alert_rule_test:
      - eval_time: 3m
        alertname: MusterNoAgentScraped
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: Prometheus cannot scrape any agent
              description: *check_the_hosts
      - {eval_time: 7m, alertname: MusterNoAgentScraped}

  - name: one of three agents sees failures, and two jobs scrape it
    interval: 1m
    input_series:
      - {series: 'muster_info{job="x", instance="a", cluster="blue"}', values: '1x9'}
      - {series: 'muster_members{job="x", instance="a", status="failed"}', values: '1x9'}
      - {series: 'muster_zone_lost{job="x", instance="a", zone="ams"}', values: '1x9'}
      - {series: 'muster_info{job="y", instance="a", cluster="blue"}', values: '1x9'}
      - {series: 'muster_members{job="y", instance="a", status="failed"}', values: '1x9'}
      - {series: 'muster_zone_lost{job="y", instance="a", zone="ams"}', values: '1x9'}
      - {series: 'muster_info{job="x", instance="b", cluster="blue"}', values: '1x9'}
      - {series: 'muster_members{job="x", instance="b", status="failed"}', values: '0x9'}
      - {series: 'muster_zone_lost{job="x", instance="b", zone="ams"}', values: '0x9'}
      - {series: 'muster_info{job="x", instance="c", cluster="blue"}', values: '1x9'}
      - {series: 'muster_members{job="x", instance="c", status="failed"}', values: '0x9'}
      - {series: 'muster_zone_lost{job="x", instance="c", zone="ams"}', values: '0x9'}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterMembersFailed}
      - {eval_time: 5m, alertname: MusterZoneLost}

  - name: each cluster gets its own names, and the target b has a label "member"
    interval: 1m
    input_series:
      - {series: 'muster_info{job="x", instance="a", cluster="blue"}', values: '1x9'}
      - {series: 'muster_members{job="x", instance="a", status="failed"}', values: '2x9'}
      - {series: 'muster_member_failed{job="x", instance="a", member="web-3"}', values: '1x9'}
      - {series: 'muster_member_failed{job="x", instance="a", member="db-2"}', values: '1x9'}
      - {series: 'muster_info{job="x", instance="b", cluster="red", member="b"}', values: '1x9'}
      - series: 'muster_members{job="x", instance="b", status="failed", member="b"}'
        values: '1x9'
      - series: 'muster_member_failed{job="x", instance="b", member="b", exported_member="app-1"}'
        values: '1x9'
    alert_rule_test:
      - eval_time: 3m
        alertname: MusterMembersFailed
        exp_alerts:
          - exp_labels: {severity: page, cluster: blue}
            exp_annotations:
              summary: 'failed members in cluster blue: 2 (db-2, web-3)'
              description: >
                Run "muster why db-2" to see why it failed, and "muster members --status failed"
                to list all failed members. If that host is permanently gone, remove it with "muster
                force-leave db-2".
          - exp_labels: {severity: page, cluster: red}
            exp_annotations:
              summary: 'failed members in cluster red: 1 (app-1)'
              description: >
                Run "muster why app-1" to see why it failed, and "muster members --status failed"
                to list all failed members. If that host is permanently gone, remove it with "muster
                force-leave app-1".

  - name: in a partition, the larger side supplies the names, although two jobs scrape c
    interval: 1m
    input_series:
      - {series: 'muster_info{job="x", instance="a", cluster="blue"}', values: '1x9'}
      - {series: 'muster_members{job="x", instance="a", status="failed"}', values: '1x9'}
      - {series: 'muster_member_failed{job="x", instance="a", member="c"}', values: '1x9'}
      - {series: 'muster_info{job="x", instance="b", cluster="blue"}', values: '1x9'}
      - {series: 'muster_members{job="x", instance="b", status="failed"}', values: '1x9'}
      - {series: 'muster_member_failed{job="x", instance="b", member="c"}', values: '1x9'}
      - {series: 'muster_info{job="x", instance="c", cluster="blue"}', values: '1x9'}
      - {series: 'muster_members{job="x", instance="c", status="failed"}', values: '2x9'}
      - {series: 'muster_member_failed{job="x", instance="c", member="a"}', values: '1x9'}
      - {series: 'muster_member_failed{job="x", instance="c", member="b"}', values: '1x9'}
      - {series: 'muster_info{job="y", instance="c", cluster="blue"}', values: '1x9'}
      - {series: 'muster_members{job="y", instance="c", status="failed"}', values: '2x9'}
      - {series: 'muster_member_failed{job="y", instance="c", member="a"}', values: '1x9'}
      - {series: 'muster_member_failed{job="y", instance="c", member="b"}', values: '1x9'}
    alert_rule_test:
      - eval_time: 3m
        alertname: MusterMembersFailed
        exp_alerts:
          - exp_labels: {severity: page, cluster: blue}
            exp_annotations:
              summary: 'failed members in cluster blue: 1 (c)'
              description: >
                Run "muster why c" to see why it failed, and "muster members --status failed"
                to list all failed members. If that host is permanently gone, remove it with "muster
                force-leave c".

  - name: many members fail, and the summary names at most ten
    interval: 1m
    input_series:
      - {series: 'muster_info{job="x", instance="a", cluster="blue"}', values: '1x9'}
      - {series: 'muster_members{job="x", instance="a", status="failed"}', values: '30x9'}
      - {series: 'muster_member_failed{job="x", instance="a", member="a"}', values: '1x9'}
      - {series: 'muster_member_failed{job="x", instance="a", member="b"}', values: '1x9'}
      - {series: 'muster_member_failed{job="x", instance="a", member="c"}', values: '1x9'}
      - {series: 'muster_member_failed{job="x", instance="a", member="d"}', values: '1x9'}
      - {series: 'muster_member_failed{job="x", instance="a", member="e"}', values: '1x9'}
      - {series: 'muster_member_failed{job="x", instance="a", member="f"}', values: '1x9'}
      - {series: 'muster_member_failed{job="x", instance="a", member="g"}', values: '1x9'}
      - {series: 'muster_member_failed{job="x", instance="a", member="h"}', values: '1x9'}
      - {series: 'muster_member_failed{job="x", instance="a", member="i"}', values: '1x9'}
      - {series: 'muster_member_failed{job="x", instance="a", member="j"}', values: '1x9'}
      - {series: 'muster_info{job="x", instance="b", cluster="blue"}', values: '1x9'}
      - {series: 'muster_members{job="x", instance="b", status="failed"}', values: '30x9'}
      - {series: 'muster_member_failed{job="x", instance="b", member="k"}', values: '1x9'}
    alert_rule_test:
      - eval_time: 3m
        alertname: MusterMembersFailed
        exp_alerts:
          - exp_labels: {severity: page, cluster: blue}
            exp_annotations:
              summary: >-
                failed members in cluster blue: 30 (including a, b, c, d, e, f, g, h, i, j)
              description: >
                Run "muster why a" to see why it failed, and "muster members --status failed"
                to list all failed members. If that host is permanently gone, remove it with "muster
                force-leave a".

  - name: no command names the service "(other)"
    interval: 1m
    input_series:
      - {series: 'muster_info{job="x", instance="a", cluster="shop"}', values: '1x9'}
      - series: 'muster_service_instances{job="x", instance="a", service="(other)", status="up"}'
        values: '0x9'
      - series: >-
          muster_service_problems{job="x", instance="a", service="(other)", problem="crash_loop"}
        values: '1x9'
    alert_rule_test:
      - eval_time: 3m
        alertname: MusterServiceDown
        exp_alerts:
          - exp_labels: {severity: page, cluster: shop, service: (other)}
            exp_annotations:
              summary: no instance of (other) is up in cluster shop
              description: >
                There are too many services to name each one. Run "muster services" to find it.
      - eval_time: 3m
        alertname: MusterCrashLoop
        exp_alerts:
          - exp_labels: {severity: warning, cluster: shop, service: (other), problem: crash_loop}
            exp_annotations:
              summary: an instance of (other) in cluster shop keeps going down
              description: >
                It has crashed or failed its health check at least three times. There are too many
                services to name each one. Run "muster services" to find it.
