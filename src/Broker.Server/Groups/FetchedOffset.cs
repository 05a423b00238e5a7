using Broker.Model;
using Broker.Server.Groups.Log;

namespace Broker.Server.Groups;

/// <summary>A group's committed offset for one partition.</summary>
/// <param name="Offset">Null for none.</param>
/// <param name="IsPending">An open transaction may still commit another offset.</param>
internal readonly record struct FetchedOffset(TopicPartition Partition, CommittedOffset? Offset, bool IsPending);
