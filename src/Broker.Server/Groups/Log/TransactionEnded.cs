using Broker.Model;

namespace Broker.Server.Groups.Log;

/// <summary>A transaction marker, which commits or discards the producer's pending offsets in all groups.</summary>
internal sealed record TransactionEnded(ProducerId Producer, bool IsCommit) : GroupRecord("");
