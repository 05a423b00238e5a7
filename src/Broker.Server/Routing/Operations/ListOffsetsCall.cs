using Broker.Model;
using Broker.Server.Security;

namespace Broker.Server.Routing.Operations;

/// <summary>Looks up offsets. Each partition's offset is the timestamp to find.</summary>
internal sealed record ListOffsetsCall(CallContext Caller, TopicId Topic, ReadPosition[] Partitions, bool ReadCommitted)
    : RoutedCall(CallKind.ListOffsets, Caller, Topic, Partitions);
