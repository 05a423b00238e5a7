using System.Collections.Immutable;
using Broker.Metadata;

namespace Broker.MetadataQuorum;

/// <summary>A metadata fetch response: the leader, and the next entries or, for a lagging caller, the image.</summary>
/// <param name="Relays">How many fetches separate the sender from a voter that hears the leader.</param>
internal sealed record FeedResponse(
    MetadataLeadership Leadership, ClusterImage? Image, ImmutableArray<FollowedEntry> Entries, int Relays);
