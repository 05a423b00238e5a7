using Broker.Model;
using Broker.Protocol;

namespace Broker.Server.Queues.Services;

/// <summary>The result of a share offset operation. If the whole group has an error, there are no partitions.</summary>
internal sealed record ShareOffsets(ErrorCode Error, string? Message, IReadOnlyList<SharePartitionOffset> Partitions);

/// <param name="TopicId">Empty if the topic does not exist or the caller is not authorized.</param>
internal sealed record SharePartitionOffset(string Topic, TopicId TopicId, int Partition, ShareStateResult State)
{
    public PartitionId Id => new(TopicId, Partition);

    public bool IsOk => State.Error == ErrorCode.None;

    public string? Message { get => field ?? (IsOk ? null : ErrorText.MessageFor(State.Error)); init; }
}
