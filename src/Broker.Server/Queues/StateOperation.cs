using System.Text.Json.Serialization;
using Broker.Model;
using Broker.Server.Queues.DeadLetters;
using static Broker.Server.Queues.StateOperation;

namespace Broker.Server.Queues;

/// <summary>What <see cref="ShareStates"/> does on the leader of one partition.</summary>
internal abstract record StateOperation
{
    public sealed record Describe : StateOperation;

    public sealed record DescribeJobs(long[] Offsets) : StateOperation;

    public sealed record CountRecords(LetterRange Range) : StateOperation;

    public sealed record Start : StateOperation;

    public sealed record Reset(long StartOffset) : StateOperation;

    public sealed record Delete : StateOperation;

    public sealed record Purge(long? Before) : StateOperation;

    public sealed record Trim : StateOperation;

    public sealed record Fence(long Deletion) : StateOperation;

    public sealed record FindIds(UInt128[] Ids) : StateOperation;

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
