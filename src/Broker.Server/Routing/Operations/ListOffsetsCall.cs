using Broker.Model;
using Broker.Protocol;
using Broker.Server.Routing.Calls;
using Broker.Server.Security;

namespace Broker.Server.Routing.Operations;

/// <summary>Looks up offsets. Each partition's offset is the timestamp to find.</summary>
internal sealed record ListOffsetsCall(CallContext Caller, TopicId Topic, ReadPosition[] Partitions, bool ReadCommitted)
    : RoutedCall(CallKind.ListOffsets, Caller, Topic, Partitions);

/// <summary>The result of a <see cref="ListOffsetsCall"/>.</summary>
internal sealed record OffsetResult(int Index, ErrorCode Error, string? Message = null)
    : PartResult(Index, Error, Message)
{
    /// <summary>-1 if no record is that recent.</summary>
    public long Offset { get; init; } = -1;
}
