using Broker.Model;

namespace Broker.Storage;

/// <summary>The batch that a search by timestamp found.</summary>
internal readonly record struct TimestampHit(Offset Offset, Offset NextOffset, long MaxTimestamp);
