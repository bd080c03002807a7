# Alert rules for Prometheus. docs/reference/metrics.md says what each metric means.
groups:
  - name: transactional-inbox
    rules:
      - alert: InboxNeedsDecision
        expr: max by (inbox_consumer_name) (inbox_quarantine_open) > 0
        annotations:
          summary: "{{ $value }} messages of {{ $labels.inbox_consumer_name }} are in quarantine."
          description: "See: npx --no-install inbox quarantine list --groups --consumer {{ $labels.inbox_consumer_name }}"
      - alert: InboxEffectNeedsDecision
        expr: max by (inbox_destination_name) (inbox_outbox_effects{inbox_state="quarantined"}) > 0
        annotations:
          summary: "{{ $value }} effects for {{ $labels.inbox_destination_name }} are in quarantine."
          description: "See: npx --no-install inbox quarantine list --groups --destination {{ $labels.inbox_destination_name }}"
      - alert: InboxWrongIds
        expr: sum by (inbox_consumer_name, inbox_producer_name, inbox_finding) (inbox_id_faults_total) > 0
        annotations:
          summary: "The ids of {{ $labels.inbox_producer_name }} look wrong: {{ $labels.inbox_finding }}."
          description: "See: npx --no-install inbox doctor"
      - alert: InboxFailing
        expr: |
          sum by (inbox_consumer_name) (rate(inbox_handler_failures_total[5m])) > 0
            unless sum by (inbox_consumer_name) (rate(inbox_messages_total{inbox_outcome="applied"}[5m]))
              >= sum by (inbox_consumer_name) (rate(inbox_handler_failures_total[5m]))
        for: 5m
        annotations:
          summary: "{{ $labels.inbox_consumer_name }} fails more often than it succeeds."
          description: "The consumer's log says why."
      - alert: InboxRouteRefusing
        expr: max by (inbox_consumer_name, inbox_route_name) (inbox_route_refusing) > 0
        annotations:
          summary: "The route {{ $labels.inbox_route_name }} of {{ $labels.inbox_consumer_name }} refuses every request."
          description: "See: npx --no-install inbox doctor"
      # Without these numbers, the alerts about quarantine and waiting messages cannot fire.
      - alert: InboxNotMeasured
        expr: absent(inbox_storage_size_bytes)
        for: 5m
        annotations:
          summary: "Prometheus gets no numbers from the inbox's database."
          description: "The database is away, or none of the processes with metrics is running."
      - alert: InboxMessageWaits
        expr: max by (inbox_consumer_name) (inbox_stuck_messages) > 0
        for: 5m
        annotations:
          summary: "{{ $value }} messages of {{ $labels.inbox_consumer_name }} are stuck."
          description: "See: npx --no-install inbox doctor"
      - alert: InboxEffectWaits
        expr: max by (inbox_destination_name) (inbox_stuck_effects) > 0
        for: 5m
        annotations:
          summary: "{{ $value }} effects for {{ $labels.inbox_destination_name }} are stuck."
          description: "See: npx --no-install inbox doctor"
      - alert: InboxIdsNotDeleted
        expr: max by (inbox_consumer_name) (inbox_ledger_overdue_seconds) > 86400
        annotations:
          summary: "Old ids of {{ $labels.inbox_consumer_name }} are not deleted."
          description: "See: npx --no-install inbox status. It names the source that makes no progress."
