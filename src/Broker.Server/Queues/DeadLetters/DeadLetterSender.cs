using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Security;
using Broker.Server.Timing;

namespace Broker.Server.Queues.DeadLetters;

/// <summary>Sends dead letters to the leader of their partition, and appends them there. Thread-safe.</summary>
internal sealed class DeadLetterSender(HostedPartitions partitions, Authorizer authorizer, Deadlines deadlines)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Appends a batch at its leader. On failure, returns the text of <see cref="Explain"/>. Null during startup.
    /// </summary>
    public Func<TopicImage, int, byte[], Task<(string Message, ErrorCause? Cause)?>>? Route { get; set; }

    /// <summary>Creates a dead-letter topic. On failure, returns the reason. Null during startup.</summary>
    public Func<string, Task<string?>>? CreateTopic { get; set; }

    /// <summary>For dead-letter exchanges. Null during startup.</summary>
    public ILetterRouter? Exchanges { get; set; }

    /// <summary>The state of a topic that refused dead letters, as the rest of a sentence. Null for no fault.</summary>
    public static string? Explain(PartitionFault fault) => fault switch
    {
        PartitionFault.None => null,
        PartitionFault.Policy =>
            "is compacted or has relaxed durability, so it could lose records. Use another topic.",
        PartitionFault.InvalidRecord =>
            "validates schemas, which a dead letter may not match. Use another topic, or turn its validation off.",
        PartitionFault.BacklogFull =>
            "is full. Run `broker queue redrive`, delete the records that you have handled with "
            + $"`broker topic delete-records`, or raise its {QueueConfigs.MaxBacklogBytes}.",
        PartitionFault.OverBudget =>
            "refuses writes, because it is being copied from another cluster, or a limit is reached.",
        _ => $"is unavailable ({fault}).",
    };

    /// <summary>For a missing topic. Returns null if it exists now, or else the reason.</summary>
    public async Task<string?> ProvideTopicAsync(string group, string name) =>
        DeadLetterTopics.IsImplicit(group, name) && CreateTopic is { } create
            ? await create(name)
            : $"Dead-letter topic '{name}' does not exist. Create it, or change the group's config.";

    /// <summary>Returns why the group may not copy records between these topics, or null.</summary>
    public string? Denial(string group, string source, string target, ClusterImage image)
    {
        if (image.FindTopic(target) is { } topic && DelayQueues.RefuseWrites(image, topic) is { } delays)
            return delays;
        if (!authorizer.IsEnabled || DeadLetterOwner.IsExempt(group, source, target, image, authorizer))
            return null;

        CallContext owner = DeadLetterOwner.Of(group, image);
        string missing = string.Join(" and ", DeadLetterOwner.Permissions([source], target)
            .Where(each => !authorizer.Allows(owner, each.Operation, Resource.Topic(each.Topic)))
            .Select(each => $"{each.Operation} on topic '{each.Topic}'"));
        return missing.Length == 0 ? null
            : DeadLetterOwner.IsRecorded(group, image)
                ? $"{owner.Principal}, who set {ShareConfigTable.DeadLetterTopic}, needs {missing}. Grant that, or "
                    + $"{DeadLetterOwner.Takeover(group, target)}."
            : $"No user has set the dead-letter topic; {DeadLetterOwner.Takeover(group, target)}.";
    }

    /// <summary>Whether a queue's jobs may go to its NAME.dlq, although no user has named that topic.</summary>
    public bool MayDivert(string queue, string target, ClusterImage image) =>
        !authorizer.IsEnabled || authorizer.HaveSameAcls(queue, target)
        || (DeadLetterOwner.Of(queue, image) is var owner && DeadLetterOwner.Permissions([queue], target)
            .All(each => authorizer.Allows(owner, each.Operation, Resource.Topic(each.Topic))));

    /// <summary>Returns no error once the batch is durable.</summary>
    public async Task<(string? Error, ErrorCause? Cause)> SendAsync(TopicImage topic, int index, byte[] batch) =>
        Route is not { } route ? ("The broker is starting.", null)
        : await route(topic, index, batch) is var (state, cause)
            ? ($"Dead-letter topic '{topic.Name}' {state}", cause is null ? null : new(cause.Reason, topic.Name))
        : default((string?, ErrorCause?));

    /// <summary>Skips max.message.bytes: a record that was accepted once must fit with the added headers.</summary>
    public async Task<PartitionFault> AppendAsync(PartitionId id, ProduceBatch batch)
    {
        if (partitions.Find(id) is not { IsAttached: true } partition)
            return PartitionFault.NotLeader;
        if (partition.Settings.Compacts || partition.Settings.IsRelaxed)
            return PartitionFault.Policy;
        if (partition.Settings.ValidatesSchemas)
            return PartitionFault.InvalidRecord;

        Memory<byte> bytes = batch.Buffer.Memory.Slice(batch.Start, batch.Length);
        if (partition.Settings.LogAppendTime)
            RecordBatchStamp.StampLogAppendTime(bytes.Span, deadlines.Time.GetUtcNow().ToUnixTimeMilliseconds());
        var terms = new AppendOptions(-1, deadlines.After(Timeout));
        return (await partition.Begin(batch, RecordBatchHeader.Read(bytes.Span), terms)).Fault;
    }
}
