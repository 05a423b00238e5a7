using System.Text.Json.Serialization;
using Broker.Model;
using Broker.Server.Queues.DeadLetters;
using static Broker.Server.Queues.StateOperation;

namespace Broker.Server.Queues;

/// <summary>What <see cref="ShareStates"/> does on the leader of one partition.</summary>
internal abstract record StateOperation
{
    public sealed record Describe : StateOperation;

    /// <summary>Sets <see cref="ShareStateResult.Details"/> where there is state.</summary>
    public sealed record DescribeJobs(long[] Offsets) : StateOperation;

    /// <summary>Sets the backlog to the number of records in a range. A leader of 1.4.0 leaves it at -1.</summary>
    public sealed record CountRecords(LetterRange Range) : StateOperation;

    /// <summary>Starts the group at the first offset wherever it has no state.</summary>
    public sealed record Start : StateOperation;

    /// <summary>Discards the state and starts at the offset, which is clamped to the log's range.</summary>
    public sealed record Reset(long StartOffset) : StateOperation;

    /// <summary>Discards the state, if there is any.</summary>
    public sealed record Delete : StateOperation;

    /// <summary>Finishes all records that are not locked, held or pending dead letters.</summary>
    /// <param name="Before">Ends at the first record with at least this timestamp.</param>
    public sealed record Purge(long? Before) : StateOperation;

    /// <summary>Deletes the records of a queue that precede its first unfinished job.</summary>
    public sealed record Trim : StateOperation;

    /// <summary>Commits a write fence for the queue deletion that has this metadata index.</summary>
    public sealed record Fence(long Deletion) : StateOperation;

    public sealed record FindIds(UInt128[] Ids) : StateOperation;

    /// <summary>Sets <see cref="ShareStateResult.Letters"/> for a topic NAME.dlq.</summary>
    public sealed record Letters(LetterRequest Request) : StateOperation;
}

/// <summary>Operations of one type, in the JSON that all releases exchange.</summary>
internal sealed record ShareStateCall(
    string Group,
    bool Replaces,
    ShareStateTarget[] Targets,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] long Fence = 0,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Purges = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] long? Before = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Starts = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Trims = false)
{
    public static ShareStateCall Of(string group, (PartitionId Partition, StateOperation Operation)[] steps)
    {
        StateOperation type = steps[0].Operation;
        ShareStateTarget[] targets = Array.ConvertAll(steps, step => new ShareStateTarget(
            step.Partition.Topic.Value, step.Partition.Index, (step.Operation as Reset)?.StartOffset,
            (step.Operation as DescribeJobs)?.Offsets, (step.Operation as Letters)?.Request,
            (step.Operation as FindIds)?.Ids, (step.Operation as CountRecords)?.Range));
        return new(
            group, type is Reset or Delete, targets, (type as StateOperation.Fence)?.Deletion ?? 0, type is Purge,
            (type as Purge)?.Before, type is Start, type is Trim);
    }

    public (PartitionId Partition, StateOperation Operation)[] Steps() =>
        Array.ConvertAll(Targets, each => (new PartitionId(new TopicId(each.Topic), each.Index), OperationOf(each)));

    private StateOperation OperationOf(ShareStateTarget target) => (this, target) switch
    {
        ({ Fence: not 0 }, _) => new StateOperation.Fence(Fence),
        (_, { Letters: { } request }) => new Letters(request),
        (_, { Ids: { } ids }) => new FindIds(ids),
        (_, { Offsets: { } offsets }) => new DescribeJobs(offsets),
        (_, { Range: { } range }) => new CountRecords(range),
        ({ Starts: true }, _) => new Start(),
        ({ Purges: true }, _) => new Purge(Before),
        ({ Trims: true }, _) => new Trim(),
        ({ Replaces: true }, { Start: { } start }) => new Reset(start),
        ({ Replaces: true }, _) => new Delete(),
        _ => new Describe(),
    };
}

internal sealed record ShareStateTarget(
    Guid Topic,
    int Index,
    long? Start,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] long[]? Offsets = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] LetterRequest? Letters = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] UInt128[]? Ids = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] LetterRange? Range = null);

[JsonSerializable(typeof(ShareStateCall))]
[JsonSerializable(typeof(ShareStateResult[]))]
internal sealed partial class ShareStateJson : JsonSerializerContext;
