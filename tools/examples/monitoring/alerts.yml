# Alerts for Prometheus. Each agent reports its own view, and muster_info adds its cluster name.
# A job can have any name and several clusters. An instance counts once, even if two jobs scrape it.
groups:
  - name: muster
    rules:
      # An isolated agent reports all other members as failed, so it is excluded.
      - record: muster:failed_members
        expr: >
          (muster_members{status="failed"} unless on (job, instance) muster_isolated == 1)
          * on (job, instance) group_left (cluster) muster_info

      # The number of agents that report each member as failed. If your targets have their own
      # "member" label, Prometheus renames Muster's label to "exported_member".
      - record: muster:failure_reports
        expr: >
          count by (cluster, member) (max by (cluster, member, instance) (
            label_replace(muster_member_failed unless on (job, instance) muster_isolated == 1,
              "member", "$1", "exported_member", "(.+)")
            * on (job, instance) group_left (cluster) muster_info))

      # The names for MusterMembersFailed. In a partition, each side reports the other as failed,
      # so this keeps the members that at least half of the reporting agents name.
      - record: muster:failed_member_names
        expr: >
          muster:failure_reports >= on (cluster) group_left ()
          count by (cluster) (max by (cluster, instance) (
            muster:failed_members and on (job, instance) muster_member_failed)) / 2

      # Uses the median over all agents. If it falls between two values, the higher one is used.
      - alert: MusterMembersFailed
        expr: >
          min by (cluster) (muster:failed_members
            >= on (cluster) group_left ()
            quantile by (cluster) (0.5, max by (cluster, instance) (muster:failed_members)))
          > 0
        for: 1m
        labels: {severity: page}
        annotations:
          # The names are not labels, because each change would then start a new alert.
          summary: >-
            failed members in cluster {{ $labels.cluster }}: {{ $value }}
            {{- with printf "muster:failed_member_names{cluster=%q}" $labels.cluster | query }}
            ({{ if gt $value 10.0 }}including {{ end }}
            {{- range $i, $each := sortByLabel "member" . }}
            {{- if lt $i 10 }}{{ if $i }}, {{ end }}{{ $each.Labels.member }}{{ end }}
            {{- end }}){{ end }}
          description: >
            {{ with printf "muster:failed_member_names{cluster=%q}" $labels.cluster | query }}
            {{- $name := sortByLabel "member" . | first | label "member" -}}
            Run "muster why {{ $name }}" to see why it failed, and "muster members --status failed"
            to list all failed members. If that host is permanently gone, remove it with "muster
            force-leave {{ $name }}".
            {{- else -}}
            List them with "muster members --status failed", and run "muster why" with a member's
            name to see why it failed. If a host is permanently gone, remove it with "muster
            force-leave".
            {{- end }}

      # Fires if at least half of the agents report the loss. If your targets have their own "zone"
      # label, Prometheus renames Muster's label to "exported_zone".
      - alert: MusterZoneLost
        expr: >
          avg by (cluster, zone) (max by (cluster, zone, instance) (
            label_replace(muster_zone_lost > bool 0, "zone", "$1", "exported_zone", "(.+)")
            * on (job, instance) group_left (cluster) muster_info))
          >= 0.5
        for: 30s
        labels: {severity: page}
        annotations:
          summary: 'zone {{ $labels.zone }} of cluster {{ $labels.cluster }} is lost'
          description: >
            Run "muster doctor" to see when its members failed. Check the network link to that zone
            and the power of its hosts.

      # Fires even if only the minority can report it. An isolated agent has a separate alert.
      - alert: MusterMostMembersGone
        expr: >
          max by (cluster) (
            (muster_members{status="failed"} > on (job, instance)
              sum by (job, instance) (muster_members{status=~"alive|suspect"})
              unless on (job, instance) muster_isolated == 1)
            * on (job, instance) group_left (cluster) muster_info)
        labels: {severity: page}
        annotations:
          summary: 'more than half of the members of cluster {{ $labels.cluster }} have failed'
          description: >
            Either these members are down, or there is a network partition. Compare the output of
            "muster members" on hosts on both sides.

      - alert: MusterAgentCutOff
        expr: muster_isolated == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.instance }} is isolated from all other members'
          description: >
            Its member list may be stale. Check its network, and that port 7946 is open for UDP and
            TCP.

      - alert: MusterPeersDisagree
        expr: muster_agreement_agreeing < muster_agreement_peers
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'peers of {{ $labels.instance }} have had a different member list for 5 minutes'
          description: >
            The network between some hosts is impaired. Run "muster status" on that host to list the
            peers that disagree.

      - record: muster:instances_up
        expr: >
          max by (cluster, service) (
            label_replace(muster_service_instances{status="up"},
              "service", "$1", "exported_service", "(.+)")
            * on (job, instance) group_left (cluster) muster_info)

      # The times of the last scrapes in which a service was up, and in which it was retired. An
      # agent reports a retirement for at most an hour, so both rules repeat their values while the
      # service is listed. They therefore last as long as MusterServiceDown remembers its name.
      - record: muster:last_up
        expr: >
          max by (cluster, service) (
            label_replace(timestamp(muster_service_instances{status="up"})
              and muster_service_instances{status="up"} > 0,
              "service", "$1", "exported_service", "(.+)")
            * on (job, instance) group_left (cluster) muster_info)
          or (max_over_time(muster:last_up[1d]) and muster:instances_up)

      - record: muster:last_retired
        expr: >
          max by (cluster, service) (
            label_replace(timestamp(muster_service_retired),
              "service", "$1", "exported_service", "(.+)")
            * on (job, instance) group_left (cluster) muster_info)
          or (max_over_time(muster:last_retired[1d]) and muster:instances_up)

      # A stopped service is delisted after ten minutes, so this rule remembers its name for a day.
      # If there are too many service names, a service may instead be counted under "(other)".
      - alert: MusterServiceDown
        expr: >
          (muster:instances_up == 0
            or (max_over_time(muster:instances_up{service!="(other)"}[1d])
              unless muster:instances_up
              unless on (cluster) muster:instances_up{service="(other)"}
              and on (cluster) muster_info))
          unless (max_over_time(muster:last_retired[1d])
            unless max_over_time(muster:last_up[1d]) > max_over_time(muster:last_retired[1d]))
        for: 1m
        labels: {severity: page}
        annotations:
          summary: 'no instance of {{ $labels.service }} is up in cluster {{ $labels.cluster }}'
          description: >
            {{ if eq $labels.service "(other)" -}}
            There are too many services to name each one. Run "muster services" to find it.
            {{- else -}}
            To find the cause, run "muster why {{ $labels.service }}" or "muster history
            {{ $labels.service }}". If the service is no longer needed, run "muster deregister
            {{ $labels.service }} --retire" on a scraped host.
            {{- end }}

      - record: muster:problems
        expr: >
          max by (cluster, service, problem) (
            label_replace(muster_service_problems, "service", "$1", "exported_service", "(.+)")
            * on (job, instance) group_left (cluster) muster_info)

      # The count includes outages that only a health check has seen, and which may be no crashes.
      - alert: MusterCrashLoop
        expr: muster:problems{problem="crash_loop"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            an instance of {{ $labels.service }} in cluster {{ $labels.cluster }} keeps going down
          description: >
            It has crashed or failed its health check at least three times.
            {{ if eq $labels.service "(other)" -}}
            There are too many services to name each one. Run "muster services" to find it.
            {{- else -}}
            Run "muster why {{ $labels.service }}" to find the instance and the cause, and "muster
            history {{ $labels.service }}" to see the earlier failures.
            {{- end }}

      # An agent's series disappear when it stops, so the alerts above need an agent that responds.
      # This rule remembers a cluster for a day, even if service discovery drops its targets.
      - alert: MusterClusterLost
        expr: max by (cluster) (max_over_time(muster_info[1d])) unless on (cluster) muster_info
        for: 1m
        labels: {severity: page}
        annotations:
          summary: 'Prometheus cannot scrape any agent in cluster {{ $labels.cluster }}'
          description: >
            Its hosts are down, unreachable or no longer scrape targets, so no other alert can fire
            for this cluster. If you have decommissioned it, silence this alert for a day.

      # A target counts as an agent if it has reported muster_info, or if its job is named "muster".
      - record: muster:job_up
        expr: >
          max by (job) (
            (up and on (job, instance) max_over_time(muster_info[1d])) or up{job="muster"})

      # If no agent has ever responded, the job is unknown, and the alert has no label "job".
      - alert: MusterNoAgentScraped
        expr: muster:job_up == 0 or (absent(muster_info) unless on () muster:job_up)
        for: 1m
        labels: {severity: page}
        annotations:
          summary: >-
            Prometheus cannot scrape any agent{{ with $labels.job }} in job {{ . }}{{ end }}
          description: >
            The other alerts cannot fire. Check that the scraped hosts are up, and check their
            "http", "http-read" and "http-hosts" settings.
