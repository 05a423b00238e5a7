using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Queues.Consumers;
using Broker.Server.Queues.State;
using Broker.Server.Services;
using Broker.Server.Services.Fetching;
using Broker.Storage;

namespace Broker.Server.Queues.Services;

/// <summary>One member's acknowledgements and fetch. Run it once, and dispose it when the records are sent.</summary>
internal sealed class ShareRound(string group, string member, MemoryBudget budget) : IDisposable
{
    public string Group => group;

    public string Member => member;

    /// <summary>The member, or what all members of one named consumer have in common.</summary>
    public string ConsumerId => field ??= NamedHolders.ConsumerOf(member);

    public List<SharePart> Parts { get; } = [];

    /// <summary>Null if the round does not fetch for a consumer.</summary>
    public ConsumerIdentity? Consumer { get; set; }

    /// <summary>Selects the partition that is read first. It varies between fetches, so that none starves.</summary>
    public uint Rotation { get; set; }

    /// <summary>Ending it makes the fetch return early.</summary>
    public FetchWait Wait { get; } = new();

    /// <summary>Replaces the default of share.auto.offset.reset for the state that this round creates.</summary>
    public bool DefaultsToEarliest { get; set; }

    /// <summary>
    /// The acknowledgements take effect when this transaction commits. After CONCURRENT_TRANSACTIONS they may be sent
    /// again; after any other error the caller must abort the transaction. Each transaction needs its own epoch.
    /// </summary>
    public TransactionClaim? Transaction { get; set; }

    /// <summary>The authorizer's version when the round was last authorized.</summary>
    public object? AclVersion { get; set; }

    /// <summary>Whether the caller lost the group or a topic during the fetch, which then delivers nothing.</summary>
    public bool IsRevoked { get; set; }

    /// <summary>
    /// Set if the round skips quiet partitions. Adds the parts of those that have changed since, and returns them.
    /// </summary>
    public Func<SharePart[]>? AddChanged { get; set; }

    /// <summary>Set if the round skips quiet partitions. Called once it acquires no more records.</summary>
    public Action? StopCompeting { get; set; }

    public QueueRules? Config { get; set; }

    public int LockDurationMs => (int)(Config?.LockDuration.TotalMilliseconds ?? 0);

    public long Bytes => Parts.Sum(static part => (long)part.Delivery.Bytes);

    public SharePart Add(TopicRef topic, int index)
    {
        Parts.Add(new SharePart(topic, index, new ShareDelivery(member, budget)));
        return Parts[^1];
    }

    public void Dispose() => Parts.ForEach(static part => part.Delivery.Clear());
}

/// <summary>The request and the result for one partition of a <see cref="ShareRound"/>.</summary>
internal sealed class SharePart(TopicRef wanted, int index, ShareDelivery delivery)
{
    public TopicRef Wanted => wanted;

    public int Index => index;

    public bool Fetches { get; set; }

    /// <summary>In ascending order.</summary>
    public List<Acknowledgement> Acknowledgements { get; } = [];

    /// <summary>If set, all records that the member holds. Its other locks in the partition end.</summary>
    public RangeMap<bool>? Claimed { get; set; }

    /// <summary>Those of <see cref="Claimed"/> that it still holds; null if the claim was not applied.</summary>
    public RangeMap<bool>? Kept { get; set; }

    public ShareDelivery Delivery => delivery;

    public PartitionConsumers.Presence? Presence { get; set; }

    /// <summary>Null unless the round's member is among them.</summary>
    public PartitionConsumers? Consumers => Presence is null ? null : Share!.Consumers;

    /// <summary>False while the member stands by, or is refused.</summary>
    public bool IsAdmitted { get; set; }

    /// <summary>Whether the share-partition counts the fetch in its fair shares. A standby's is not counted.</summary>
    public bool IsCompeting { get; set; }

    /// <summary>Null if the topic is unknown or denied.</summary>
    public TopicImage? Topic { get; set; }

    public ErrorCode Error { get; set; }

    public string? Message { get; set; }

    /// <summary>If the caller sets it, the acknowledgements are not applied.</summary>
    public ErrorCode AcknowledgeError { get; set; }

    public string? AcknowledgeMessage { get; set; }

    public RefusalReason? AcknowledgeReason { get; set; }

    /// <summary>If the caller sets it, as for a transient queue, it has authorized the round.</summary>
    public SharePartition? Share { get; set; }

    /// <summary>True once a quorum has confirmed the acknowledgements.</summary>
    public Task<bool>? Acknowledged { get; set; }

    /// <summary>Replaces <see cref="Acknowledged"/> in a transaction.</summary>
    public Task<(ErrorCode Code, string? Message)>? InTransaction { get; set; }

    /// <summary>True once a quorum has confirmed the leader that acquired the records.</summary>
    public Task<bool>? Acquired { get; set; }
}

/// <param name="MaxRecords">Across all partitions; 0 only attaches the member as a consumer.</param>
/// <param name="MaxBytes">A partition's first batch may exceed it.</param>
internal readonly record struct ShareLimits(int MaxRecords, int MaxBytes, TimeSpan MaxWait)
{
    public int MinBytes { get; init; }

    /// <summary>Allows up to twice <see cref="MaxRecords"/> if that completes a batch.</summary>
    public bool CompletesBatches { get; init; }
}
