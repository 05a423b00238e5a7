using Broker.Chaos.Checkers.Cluster;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers;

/// <summary>What a history must contain for each checker to be able to fail. Without it, nothing was checked.</summary>
internal sealed class Evidence(History history, Promises promises)
{
    private string? Reads => history.Logs.Values.Any(log => log.Entries.Any(entry => entry.HasWitness))
        ? null
        : "no record was read";

    private string? Writes => Require(IsWrite, "no write was acknowledged");

    private string? Batches => Require(
        kind => IsWrite(kind) && kind.HasAll(Contents.SeveralSteps), "no operation wrote several records");

    private string? Transactions =>
        Require(kind => IsWrite(kind) && kind.Function == Functions.Txn, "no transaction was committed");

    private string? ReadWriteTransactions => Require(
        kind => IsWrite(kind) && kind.Function == Functions.Txn && kind.HasAll(Contents.Polls),
        "no transaction both read and wrote");

    private string? Members => Succeeded(Functions.Subscribe, "no consumer joined a group");

    private string? Commits => Succeeded(Functions.Commit, "no offset was committed");

    private string? Deliveries => Require(
        kind => kind is { Function: Jobs.Receive, Type: OperationType.Ok } && kind.HasAll(Contents.Register),
        "no job was received from a queue");

    private string? Probes => Require(
        kind => kind.Function.StartsWith(Functions.Probe, StringComparison.Ordinal), "no probes ran");

    private string? LocalBrokers => Require(kind => kind.Function == Functions.Verify, "the brokers were not local");

    private string? Faults => Require(
        kind => kind.Function.StartsWith(Functions.Start, StringComparison.Ordinal), "no fault was injected");

    /// <summary>What the history lacks for a checker; null if it lacks nothing.</summary>
    public string? MissingFor(string checker) => checker switch
    {
        "unseen" or "G0-realtime" or "nonmonotonic-send" => Writes,
        "lost-write" or "duplicate" or "inconsistent-offsets" => Writes ?? Reads,
        "garbage-read" or "corrupt-record" or "int-poll-skip" or "int-nonmonotonic-poll" => Reads,
        "poll-skip" or "nonmonotonic-poll" or "consumer-stuck" =>
            Reads ?? Succeeded(Functions.Assign, "no consumer assigned partitions"),
        "G0" or "int-send-skip" or "int-nonmonotonic-send" => Batches,
        "G1a" => Reads ?? Require(
            kind => kind.Type == OperationType.Fail && kind.HasAll(Contents.Sends), "no write failed or was aborted"),
        "G1b" or "torn-transaction" => Transactions ?? Batches ?? Reads,
        "G1c" or "precommitted-read" => ReadWriteTransactions,
        "consumed-twice" => ReadWriteTransactions ?? Members,
        "bank-total" => Require(kind => kind.Function == Functions.Accounts, "no accounts were kept") ?? Transactions,
        "nonmonotonic-commit" => Commits ?? Succeeded(Functions.Committed, "no committed offset was fetched"),
        "group-skip" => Members ?? (ReadWriteTransactions is null ? null : Commits),
        "unfinished-job" or "returned-job" or "double-lock" or "early-job" or "unordered-job" => Deliveries,
        "torn-job" => Succeeded(Jobs.Process, "no job was processed in a transaction"),
        "nonlinearizable" => Succeeded(Functions.Read, "no register was read"),
        "lost-topic" => Succeeded(Functions.Create, "the workload created no topic"),
        "undead-topic" => Succeeded(Functions.Delete, "the workload deleted no topic"),
        "different-replicas" or "broker-ended" => LocalBrokers,
        "unhealed" or Functions.FaultNotFired => Faults,
        "no-progress" => Require(kind => kind.IsCompletion, "no operation was attempted"),
        "writes-stopped" => Require(Outages.IsWrite, "no write was attempted"),
        "unavailable" => promises.Unavailability is null ? "no limit was set for write pauses" : null,
        "stalled-operation" => promises.Recovery is null ? "no limit was set for recovery" : null,
        "false-health" => Probes ?? Succeeded(Functions.Health, "no health check completed"),
        _ => throw new ArgumentOutOfRangeException(nameof(checker), checker, "no evidence is defined for it"),
    };

    private static bool IsWrite(OperationKind kind) => kind.Type == OperationType.Ok && kind.HasAll(Contents.Sends);

    private string? Succeeded(string function, string otherwise) =>
        Require(kind => kind.Function == function && kind.Type == OperationType.Ok, otherwise);

    private string? Require(Func<OperationKind, bool> isPresent, string otherwise) =>
        history.Operations.Kinds.Any(isPresent) ? null : otherwise;
}
