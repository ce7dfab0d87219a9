# The wrong results of releases that have been corrected. Each entry excuses one difference of one command, and must also
# appear in CHANGELOG.md. An entry that excuses nothing fails the test.
- run: mintlog enroll tenant-beta --mint-service-account absent --dry-run
  difference: exit was 0 and is 1
  reason: Binding a ServiceAccount that does not exist locks the mint server out of the namespace.
- run: kubectl-credentials mint postgres-orders.unread --yes -o netrc --host db:8123
  difference: exit was 2 and is 0
  reason: 0.1.0 and 0.2.0 accepted a port.
- run: kubectl-credentials mint postgres-orders.unread --yes -o netrc --host db:8123
  difference: "text was  and is machine db:8123 login unread password PASSWORD\n"
  reason: 0.1.0 and 0.2.0 printed this.
- run: mintlog who $SINCE --by jane -o json
  difference: 1.effect was Done and is Undone
  reason: A tenant now gets the same effect as an administrator for a mint that a restore reverted.
- run: mintlog gaps -o json
  difference: "length was 1 and is 2"
  reason: The list omitted a period with a lost probe, which verify reported.
- run: mintlog gaps -o json
  difference: "0.foundAt was 2026-12-28T06:58:28.516498Z and is 2026-12-28T06:58:53.869647Z"
  reason: The list omitted a period with a lost probe, which verify reported.
- run: mintlog gaps -o json
  difference: "0.from was 2026-12-28T06:58:20Z and is 2026-12-28T06:58:16.141861Z"
  reason: The list omitted a period with a lost probe, which verify reported.
- run: mintlog gaps -o json
  difference: "0.id was 991f405167e6 and is 7f3f6a704b86"
  reason: The list omitted a period with a lost probe, which verify reported.
- run: mintlog gaps -o json
  difference: "0.reason was the file that was being read is gone and is no probe got through"
  reason: The list omitted a period with a lost probe, which verify reported.
- run: mintlog gaps -o json
  difference: "0.source was file:/tmp/TestRecord75589977/002/audit.log and is archive:probes"
  reason: The list omitted a period with a lost probe, which verify reported.
- run: mintlog gaps -o json
  difference: "0.until was 2026-12-28T06:58:33.516497Z and is 2026-12-28T06:58:53.869647Z"
  reason: The list omitted a period with a lost probe, which verify reported.
- run: mintlog gaps -o json
  difference: "0.acceptedAt was 2026-12-28T06:59:11Z and is <nil>"
  reason: The list omitted a period with a lost probe, which verify reported.
- run: mintlog gaps -o json
  difference: "0.acceptedReason was the node lost its disk and is <nil>"
  reason: The list omitted a period with a lost probe, which verify reported.
- run: mintlog gaps --open -o json
  difference: "length was 1 and is 2"
  reason: The list omitted a period with a lost probe, which verify reported.
- run: mintlog gaps --open -o json
  difference: "0.foundAt was 2026-12-28T06:58:28.516498Z and is 2026-12-28T06:58:53.869647Z"
  reason: The list omitted a period with a lost probe, which verify reported.
- run: mintlog gaps --open -o json
  difference: "0.from was 2026-12-28T06:58:20Z and is 2026-12-28T06:58:16.141861Z"
  reason: The list omitted a period with a lost probe, which verify reported.
- run: mintlog gaps --open -o json
  difference: "0.id was 991f405167e6 and is 7f3f6a704b86"
  reason: The list omitted a period with a lost probe, which verify reported.
- run: mintlog gaps --open -o json
  difference: "0.reason was the file that was being read is gone and is no probe got through"
  reason: The list omitted a period with a lost probe, which verify reported.
- run: mintlog gaps --open -o json
  difference: "0.source was file:/tmp/TestRecord75589977/002/audit.log and is archive:probes"
  reason: The list omitted a period with a lost probe, which verify reported.
- run: mintlog gaps --open -o json
  difference: "0.until was 2026-12-28T06:58:33.516497Z and is 2026-12-28T06:58:53.869647Z"
  reason: The list omitted a period with a lost probe, which verify reported.
- run: mintlog gaps --open -o json
  difference: "0.acceptedAt was 2026-12-28T06:59:11Z and is <nil>"
  reason: The list omitted a period with a lost probe, which verify reported.
- run: mintlog gaps --open -o json
  difference: "0.acceptedReason was the node lost its disk and is <nil>"
  reason: The list omitted a period with a lost probe, which verify reported.
- run: mintlog verify $SINCE -o json
  difference: "0.gaps.length was 1 and is 2"
  reason: An earlier command accepts every listed gap, and the list now includes the lost probe.
- run: mintlog verify $SINCE -o json
  difference: "0.gaps.0.foundAt was 2026-12-28T06:58:28.516498Z and is 2026-12-28T06:58:53.869647Z"
  reason: An earlier command accepts every listed gap, and the list now includes the lost probe.
- run: mintlog verify $SINCE -o json
  difference: "0.gaps.0.from was 2026-12-28T06:58:20Z and is 2026-12-28T06:58:16.141861Z"
  reason: An earlier command accepts every listed gap, and the list now includes the lost probe.
- run: mintlog verify $SINCE -o json
  difference: "0.gaps.0.reason was the file that was being read is gone and is no probe got through"
  reason: An earlier command accepts every listed gap, and the list now includes the lost probe.
- run: mintlog verify $SINCE -o json
  difference: "0.gaps.0.source was file:/tmp/TestRecord75589977/002/audit.log and is archive:probes"
  reason: An earlier command accepts every listed gap, and the list now includes the lost probe.
- run: mintlog verify $SINCE -o json
  difference: "0.log.doubts.length was 2 and is 1"
  reason: An earlier command accepts every listed gap, and the list now includes the lost probe.
- run: mintlog verify $SINCE -o json
  difference: "0.log.doubts.0.first was 2026-12-28T06:58:16.141861Z and is 2026-12-28T06:59:13.063667Z"
  reason: An earlier command accepts every listed gap, and the list now includes the lost probe.
- run: mintlog verify $SINCE -o json
  difference: "0.log.doubts.0.last was 2026-12-28T06:58:53.869647Z and is <nil>"
  reason: An earlier command accepts every listed gap, and the list now includes the lost probe.
- run: mintlog verify $SINCE -o json
  difference: "0.losses was [map[foundAt:2026-12-28T06:58:53.869647Z from:2026-12-28T06:58:16.141861Z id:7f3f6a704b86 reason:no probe got through source:archive:probes until:2026-12-28T06:58:53.869647Z]] and is <nil>"
  reason: An earlier command accepts every listed gap, and the list now includes the lost probe.
- run: mintlog doctor --wait 1s -o json
  difference: "0.checks.coverage.findings.length was 1 and is 2"
  reason: The coverage check did not say how many kube-apiservers it speaks for.
