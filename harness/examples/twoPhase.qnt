/// A model in Quint of two-phase commit, as twoPhase.ts describes it. The system follows its traces:
///
///     quint run twoPhase.qnt --mbt --out-itf=trace.itf.json
///     npx ironfleet replay trace.itf.json --system ./twoPhase.ts
module twoPhase {
  type Option[a] = Some(a) | None
  type Message = { kind: str, txn: int, src: str, dst: str }

  pure val COORDINATOR = Set("a")
  pure val PARTICIPANTS = Set("b", "c")
  pure val HOSTS = COORDINATOR.union(PARTICIPANTS)

  // Fields of each host. They are compared with the system's host fields of the same names.
  var txn: str -> int
  var outcome: str -> Option[str]
  var yes: str -> Set[str]

  // Names are unique in Quint, and `done` is an action. So this variable is not compared.
  var finished: Set[str]
  var sent: Set[Message]

  action init = all {
    txn' = HOSTS.mapBy(_ => 0),
    outcome' = HOSTS.mapBy(_ => None),
    yes' = HOSTS.mapBy(_ => Set()),
    finished' = Set(),
    sent' = Set(),
  }

  action begin = {
    nondet host = COORDINATOR.oneOf()
    val later = txn.get(host) + 1
    all {
      later == 1 or finished == PARTICIPANTS,
      txn' = txn.set(host, later),
      outcome' = outcome.set(host, None),
      yes' = yes.set(host, Set()),
      finished' = Set(),
      sent' = sent.union(toAll("prepare", later, host)),
    }
  }

  // All vote yes, as the implemented hosts do at first.
  action prepare = {
    nondet host = PARTICIPANTS.oneOf()
    nondet from = COORDINATOR.oneOf()
    val asked = txn.get(from)
    all {
      txn.get(host) < asked,
      txn' = txn.set(host, asked),
      outcome' = outcome.set(host, None),
      sent' = sent.union(Set({ kind: "vote", txn: asked, src: host, dst: from })),
      yes' = yes,
      finished' = finished,
    }
  }

  action vote = {
    nondet host = COORDINATOR.oneOf()
    nondet from = PARTICIPANTS.oneOf()
    val now = txn.get(host)
    val agreed = yes.get(host).union(Set(from))
    val isDecided = agreed == PARTICIPANTS
    all {
      sent.contains({ kind: "vote", txn: now, src: from, dst: host }),
      outcome.get(host) == None,
      yes' = yes.set(host, agreed),
      outcome' = if (isDecided) outcome.set(host, Some("commit")) else outcome,
      sent' = if (isDecided) sent.union(toAll("decide", now, host)) else sent,
      txn' = txn,
      finished' = finished,
    }
  }

  action decide = {
    nondet host = PARTICIPANTS.oneOf()
    nondet from = COORDINATOR.oneOf()
    val now = txn.get(host)
    all {
      sent.contains({ kind: "decide", txn: now, src: from, dst: host }),
      outcome' = outcome.set(host, Some("commit")),
      sent' = sent.union(Set({ kind: "done", txn: now, src: host, dst: from })),
      txn' = txn,
      yes' = yes,
      finished' = finished,
    }
  }

  action done = {
    nondet host = COORDINATOR.oneOf()
    nondet from = PARTICIPANTS.oneOf()
    all {
      sent.contains({ kind: "done", txn: txn.get(host), src: from, dst: host }),
      finished' = finished.union(Set(from)),
      txn' = txn,
      outcome' = outcome,
      yes' = yes,
      sent' = sent,
    }
  }

  pure def toAll(kind: str, t: int, src: str): Set[Message] =
    PARTICIPANTS.map(dst => { kind: kind, txn: t, src: src, dst: dst })

  action step = any { begin, prepare, vote, decide, done }
}
