using Broker.Metadata;

namespace Broker.MetadataQuorum;

/// <summary>
/// The position of a metadata fetch: the leader and index that the caller knows, and its maximum wait.
/// </summary>
internal readonly record struct FollowedPoint(MetadataLeadership Leadership, long Index, TimeSpan Patience);
