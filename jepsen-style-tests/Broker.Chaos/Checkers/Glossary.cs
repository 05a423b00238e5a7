namespace Broker.Chaos.Checkers;

/// <summary>What each anomaly is, for who reads a report and does not know Jepsen's names.</summary>
public static class Glossary
{
    private static readonly Dictionary<string, string> Meanings = new()
    {
        ["lost-write"] = "What was in the log is gone: others behind it were polled, and this never",
        ["unseen"] = "Acknowledged, and in the end nobody has polled it",
        ["duplicate"] = "One value at several offsets, though it was sent once",
        ["inconsistent-offsets"] = "Several values at one offset",
        ["garbage-read"] = "Polled, though nobody had sent it to that key",
        ["corrupt-record"] = "A client received a record that it could not parse",
        ["poll-skip"] = "A reader went on, and left something out that is there",
        ["nonmonotonic-poll"] = "A reader polled again what it had polled",
        ["nonmonotonic-send"] = "A process's values stand in another order than it sent them",
        ["int-poll-skip"] = "One operation polled records, and not what is between them",
        ["int-nonmonotonic-poll"] = "One operation polled records out of order, or twice",
        ["int-send-skip"] = "Somebody else's value stands between two of one operation",
        ["int-nonmonotonic-send"] = "One operation's values stand in another order than it sent them",
        ["G0"] = "Operations each wrote before the next, in a circle",
        ["G0-realtime"] = "A value stands before another that was acknowledged before it was sent",
        ["G1a"] = "Aborted read: polled, though it certainly was not written",
        ["G1b"] = "Intermediate read: a part of a transaction was polled, and another passed over",
        ["G1c"] = "Transactions each polled what the one before had sent, in a circle",
        ["precommitted-read"] = "A transaction polled what it had sent itself",
        ["torn-transaction"] = "Some of a transaction can be read, and some never",
        ["consumed-twice"] = "Two committed transactions of a group consumed the same record",
        ["bank-total"] = "A transfer took more than it gave, or gave more",
        ["consumer-stuck"] = "The final reads did not come to the end of a log",
        ["nonmonotonic-commit"] = "A group's committed offset went back",
        ["group-skip"] = "A group committed an offset beyond what none of its members had polled",
        ["nonlinearizable"] = "No order of a register's reads and writes explains what was read",
        ["lost-topic"] = "A partition was created, and is not there",
        ["undead-topic"] = "A partition was deleted, and is there again",
        ["different-replicas"] = "After all was healed, replicas of a log differ",
        ["broker-ended"] = "A broker ended though nobody told it to",
        ["unhealed"] = "Minutes after the last fault the cluster still lacks something",
        ["no-progress"] = "No write succeeded in the whole run",
        ["fault-not-fired"] = "A requested fault was never injected",
        ["unavailable"] = "Nothing was acknowledged for longer than promised",
    };

    public static IEnumerable<string> Names => Meanings.Keys;

    public static string MeaningOf(string name) => Meanings[name];
}
