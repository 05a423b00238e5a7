using Broker.Model;
using Broker.Protocol;

namespace Broker.Client.Groups;

/// <summary>
/// Lists, describes, deletes and resets consumer groups, without joining them. A call waits up to 15 s for a
/// coordinator that is moving or loading. Thread-safe.
/// </summary>
public interface IGroupClient
{
    /// <summary>
    /// Lists the groups of all live brokers. Brokers that fail are listed in <see cref="GroupSurvey.Silent"/>.
    /// </summary>
    /// <exception cref="UnreachableException">No broker responds.</exception>
    Task<GroupSurvey> ListAsync(CancellationToken token = default);

    /// <summary>
    /// Returns a group's members, committed offsets and lag. A partition that has no leader for 5 s is reported without
    /// its end offset.
    /// </summary>
    /// <exception cref="RequestException">
    /// The group does not exist (<see cref="ErrorCode.GroupIdNotFound"/>), or its coordinator is unavailable.
    /// </exception>
    /// <exception cref="UnreachableException">No broker responds.</exception>
    Task<GroupDescription> DescribeAsync(string group, CancellationToken token = default);

    /// <summary>Deletes an empty group and its offsets, and returns when the deletion is committed.</summary>
    /// <exception cref="RequestException">
    /// Nothing was deleted, because the group does not exist (<see cref="ErrorCode.GroupIdNotFound"/>) or has members
    /// (<see cref="ErrorCode.NonEmptyGroup"/>). If the message says that the result is unknown, it is safe to retry.
    /// </exception>
    /// <exception cref="UnreachableException">No broker responds; the group may have been deleted.</exception>
    Task DeleteAsync(string group, CancellationToken token = default);

    /// <summary>
    /// Computes new offsets for a group in one topic, to pass to <see cref="ResetAsync"/>. Changes nothing.
    /// </summary>
    /// <param name="group">The group, which must exist and have no members.</param>
    /// <param name="topic">The topic. The plan covers all its partitions.</param>
    /// <param name="to">
    /// The target position. A fixed offset is clamped to each partition's range. A time selects the first record at or
    /// after it, or the end offset if there is none.
    /// </param>
    /// <param name="token">Cancels the call.</param>
    /// <exception cref="RequestException">
    /// The group or topic does not exist, the group has members (<see cref="ErrorCode.NonEmptyGroup"/>), or a partition
    /// has no leader to report its offsets.
    /// </exception>
    /// <exception cref="UnreachableException">No broker responds.</exception>
    Task<IReadOnlyList<OffsetReset>> PlanResetAsync(
        string group, string topic, StartPosition to, CancellationToken token = default);

    /// <summary>
    /// Resets an empty group's committed offsets in one commit, and returns when that is durable. It does not detect a
    /// consumer that uses the group's offsets with a manual assignment.
    /// </summary>
    /// <exception cref="RequestException">
    /// The group has members (<see cref="ErrorCode.NonEmptyGroup"/>), and nothing was committed. Or a partition no
    /// longer exists, and all others were committed. Or the result is unknown, and it is safe to retry.
    /// </exception>
    /// <exception cref="UnreachableException">No broker responds; the offsets may have been committed.</exception>
    Task ResetAsync(string group, IReadOnlyList<OffsetReset> resets, CancellationToken token = default);

    /// <summary>A group's committed offsets; empty if the group does not exist.</summary>
    Task<IReadOnlyDictionary<TopicPartition, Offset>> ListOffsetsAsync(string group, CancellationToken token = default);

    /// <summary>Deletes committed offsets of topics that no member is subscribed to.</summary>
    /// <exception cref="RequestException">An offset was not deleted; the others may have been.</exception>
    Task DeleteOffsetsAsync(string group, IEnumerable<TopicPartition> partitions, CancellationToken token = default);

    /// <summary>
    /// Removes a member without waiting for its session timeout. A member that is still running joins again.
    /// </summary>
    /// <exception cref="RequestException">The group has no such member.</exception>
    Task RemoveMemberAsync(string group, MemberDescription member, CancellationToken token = default);
}
