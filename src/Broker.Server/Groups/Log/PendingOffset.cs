using Broker.Model;

namespace Broker.Server.Groups.Log;

/// <summary>An offset that takes effect when its producer's transaction commits.</summary>
internal sealed record PendingOffset(ProducerId Producer, OffsetRecord Offset) : GroupRecord(Offset.Group);
