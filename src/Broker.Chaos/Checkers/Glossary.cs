namespace Broker.Chaos.Checkers;

/// <summary>What each anomaly is, for who reads a report and does not know Jepsen's names.</summary>
internal static class Glossary
{
    private static readonly Dictionary<string, string> Meanings = new()
    {
        ["lost-write"] = "A written record was never polled, although later records were",
        ["unseen"] = "An acknowledged record was never polled",
        ["duplicate"] = "One value at several offsets, though it was sent once",
        ["inconsistent-offsets"] = "Several values at one offset",
        ["garbage-read"] = "A polled value was never sent to that key",
        ["corrupt-record"] = "A client received a record that it could not parse",
        ["poll-skip"] = "A consumer skipped records between polls",
        ["nonmonotonic-poll"] = "A consumer polled the same offsets again",
        ["nonmonotonic-send"] = "A process's values were written out of order",
        ["int-poll-skip"] = "One operation skipped records while polling",
        ["int-nonmonotonic-poll"] = "One operation polled records out of order, or twice",
        ["int-send-skip"] = "Another producer's value lies between two of one operation",
        ["int-nonmonotonic-send"] = "One operation's values were written out of order",
        ["G0"] = "Write cycle: each operation wrote before the next",
        ["G0-realtime"] = "A value precedes one that was acknowledged before it was sent",
        ["G1a"] = "Aborted read: a failed or aborted write was polled",
        ["G1b"] = "Intermediate read: part of a transaction was polled and part skipped",
        ["G1c"] = "Circular information flow: transactions polled each other's writes",
        ["precommitted-read"] = "A transaction polled its own uncommitted write",
        ["torn-transaction"] = "Only part of a transaction became visible",
        ["consumed-twice"] = "Two committed transactions of a group consumed the same record",
        ["bank-total"] = "A transfer changed the total balance",
        ["consumer-stuck"] = "The final reads, or a group's commits, did not reach the log end",
        ["nonmonotonic-commit"] = "A group's committed offset decreased",
        ["group-skip"] = "A group committed past records that no member had polled",
        ["unfinished-job"] = "A queued record was never accepted, expired or dead-lettered",
        ["returned-job"] = "A queued record returned after a confirmed accept",
        ["double-lock"] = "Two share consumers held a record's lock under one leader",
        ["early-job"] = "A delayed record was delivered early",
        ["unordered-job"] = "A record overtook an earlier one of its ordered group",
        ["torn-job"] = "A queued record and its result were not committed together, exactly once",
        ["nonlinearizable"] = "A register's history is not linearizable",
        ["lost-topic"] = "A created partition does not exist",
        ["undead-topic"] = "A deleted partition reappeared",
        ["different-replicas"] = "Replicas differ after all faults were healed",
        ["broker-ended"] = "A broker exited unexpectedly",
        ["unhealed"] = "The cluster had not recovered minutes after the last fault",
        ["no-progress"] = "The run checked nothing, because no write succeeded or nothing was read",
        ["writes-stopped"] = "The writes to a partition never resumed",
        ["fault-not-fired"] = "A requested fault was never injected",
        ["unavailable"] = "Writes were unavailable for longer than the limit",
        ["stalled-operation"] = "A kind of operation did not resume in time although a majority was healthy",
        ["false-health"] = "The cluster reported itself healthy during a sustained outage",
    };

    public static IEnumerable<string> Names => Meanings.Keys;

    public static string MeaningOf(string name) => Meanings[name];
}
