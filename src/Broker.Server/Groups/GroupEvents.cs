using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Share;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Groups;

/// <summary>Logs and counts the membership changes of a broker's groups, in both protocols. Thread-safe.</summary>
internal sealed partial class GroupEvents(ILogger logger)
{
    private const int MaxReasonLength = 400;

    private long _rebalances;
    private long _expiredMembers;

    public long Rebalances => Volatile.Read(ref _rebalances);

    public long ExpiredMembers => Volatile.Read(ref _expiredMembers);

    public void Rebalancing(string group, int generation, string reason)
    {
        Interlocked.Increment(ref _rebalances);

        // Clients supply part of the reason.
        string shown = reason[..Math.Min(reason.Length, MaxReasonLength)];
        LogRebalancing(group, generation, shown);
    }

    public void Expired(string group, string member, string timeout)
    {
        Interlocked.Increment(ref _expiredMembers);
        LogExpired(group, member, timeout);
    }

    /// <summary>Reports a committed change to a group of the consumer protocol.</summary>
    public void Changed(ConsumerGroup before, ConsumerGroup after, IReadOnlyList<string> expired)
    {
        foreach (string member in expired)
        {
            bool isRevoking = before.Members.GetValueOrDefault(member)?.Current.State == MemberState.Revoking;
            Expired(after.Id, member, isRevoking ? "session or rebalance" : "session");
        }

        if (after.Epoch != before.Epoch)
            Rebalancing(after.Id, before.Epoch, ReasonOf(before, after, expired));
        if (after.Epoch != before.Epoch && after.State == ConsumerGroupState.NotReady)
            LogNotReady(after.Id, after.Layout!.Problem!.Detail);
        if (before.Streams.ShutdownRequester is null && after.Streams.ShutdownRequester is { } requester)
            LogShutdown(after.Id, requester);
    }

    /// <summary>Reports a committed change to a share group.</summary>
    public void Changed(ShareGroup before, ShareGroup after, IReadOnlyList<string> expired)
    {
        foreach (string member in expired)
            Expired(after.Id, member, "session");
        if (after.Epoch <= before.Epoch || (before.Members.IsEmpty && after.Members.IsEmpty))
            return;

        string? reason = MembershipChange(before.Members.Keys, after.Members.Keys, expired);
        Rebalancing(after.Id, before.Epoch, reason ?? "a subscription or topic changed");
    }

    [LoggerMessage(
        2402, LogLevel.Information, "Group {Group} is stable in generation {Generation}: {Members} member(s)")]
    public partial void Stabilized(string group, int generation, int members);

    private static string? MembershipChange(
        IEnumerable<string> before, IEnumerable<string> after, IReadOnlyList<string> expired)
    {
        if (expired.Count > 0)
            return $"member {expired[0]} timed out";
        if (after.Except(before).FirstOrDefault() is { } joined)
            return $"member {joined} joined";
        return before.Except(after).FirstOrDefault() is { } left ? $"member {left} left" : null;
    }

    private static string ReasonOf(ConsumerGroup before, ConsumerGroup after, IReadOnlyList<string> expired)
    {
        if (MembershipChange(before.Members.Keys, after.Members.Keys, expired) is { } reason)
            return reason;
        if (before.Streams.StandbyReplicas != after.Streams.StandbyReplicas)
            return "the number of standby replicas changed";
        ConsumerMember? changed = after.Members.Values.FirstOrDefault(
            member => !before.Members[member.Id].Subscription.SharesAs(member.Subscription));
        return changed is null ? "topic metadata changed" : $"member {changed.Id} changed its subscription";
    }

    [LoggerMessage(2401, LogLevel.Information, "Group {Group} is rebalancing after generation {Generation}: {Reason}")]
    private partial void LogRebalancing(string group, int generation, string reason);

    [LoggerMessage(2403, LogLevel.Information, "Group {Group} removed member {Member}: its {Timeout} timeout expired")]
    private partial void LogExpired(string group, string member, string timeout);

    [LoggerMessage(2488, LogLevel.Information, "Streams group {Group} is not ready. {Reason}")]
    private partial void LogNotReady(string group, string reason);

    [LoggerMessage(2489, LogLevel.Information, "Streams group {Group} is shutting down at the request of {Member}")]
    private partial void LogShutdown(string group, string member);
}
