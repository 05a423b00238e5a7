namespace Broker.Chaos.Harness.Operators;

/// <summary>What the actions of one sequence share.</summary>
internal sealed record OperatorContext(
    IOperatorTransport Transport, OperatorCalls Calls, ViewReader Reader, Traffic Traffic, MessageLedger Ledger,
    Tally Tally)
{
    /// <summary>The last verified backup of each name.</summary>
    public Dictionary<string, KnownBackup> Backups { get; } = [];

    /// <summary>A name for each request without a response that may still lift its protection.</summary>
    public List<string> UnknownLifts { get; } = [];
}

/// <param name="Records">Records that a restore of this point must contain.</param>
/// <param name="Committed">The consumer group's offset in the first partition, or -1.</param>
internal sealed record KnownBackup(
    long Point, DateTimeOffset Time, TopicView Topic, StoredMessage[] Records, long Committed);
