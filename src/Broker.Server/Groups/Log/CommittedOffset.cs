using Broker.Model;

namespace Broker.Server.Groups.Log;

/// <summary>The offset at which a group resumes consuming a partition.</summary>
/// <param name="LeaderEpoch">The leader epoch of the last consumed record; -1 if the client sent none.</param>
/// <param name="CommitTimestamp">Unix milliseconds.</param>
/// <param name="ExpireTimestamp">An explicit expiry time; -1 to use the broker's retention.</param>
internal sealed record CommittedOffset(
    long Offset, int LeaderEpoch, string Metadata, long CommitTimestamp, long ExpireTimestamp = -1)
{
    /// <summary>The topic that had the name at the commit; empty if that was below feature level 9.</summary>
    public TopicId TopicId { get; init; }
}
