using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;
using Broker.Server.Services.Queues;

namespace Broker.Server.Routing.Reading;

/// <summary>Makes a session known as a consumer to the leaders of a topic, without taking records.</summary>
internal sealed class QueueAttachment(LeaderCalls leaders, CallerAccess access, RoutedMember member)
{
    /// <summary>An ordinary consumer waits no longer for a leader. Its receives reach that one later.</summary>
    private static readonly TimeSpan OrdinaryTimeout = TimeSpan.FromSeconds(1);

    /// <summary>A refusal is retried for this long, because a consumer's release follows its disposal.</summary>
    private static readonly TimeSpan ReleaseDelay = TimeSpan.FromMilliseconds(250);

    public async Task<RouteError?> RunAsync(TopicImage topic, string group)
    {
        bool isExclusive = member.Traits.HasFlag(ConsumerTraits.Exclusive);
        long refusedAfter = leaders.Deadlines.After(ReleaseDelay), end = leaders.Deadlines.After(access.Caller.Timeout);
        ReadPosition[] all = [.. Enumerable.Range(0, topic.Partitions.Count).Select(each => new ReadPosition(each, 0))];
        ReceiveCall call = new(access.Authorized, topic.Id, all, group, member.Id, member.HasSessionLocks)
        {
            Traits = member.Traits,
        };
        for (int attempt = 0; ; attempt++)
        {
            Task<RouteError?>[] calls = [.. leaders.Split(call).Select(each => CallAsync(each.Leader, each.Call))];
            Task done = Waiting.AllAsync(calls);
            if (!isExclusive && !done.IsCompleted)
                await done.WithinAsync(OrdinaryTimeout, leaders.Deadlines.Time, CancellationToken.None);

            RouteError? error = null;
            foreach (Task<RouteError?> each in calls.Where(each => isExclusive || each.IsCompleted))
                error = await each is { } failure && error?.Code != SoleConsumers.Refused ? failure : error;
            bool isRefused = error?.Code == SoleConsumers.Refused;
            if (error is null || !(isExclusive || isRefused))
                return null;
            if (!await leaders.PauseAsync(attempt + 3, isRefused ? refusedAfter : end))
                return error;
        }
    }

    private async Task<RouteError?> CallAsync(BrokerId leader, ReceiveCall call)
    {
        if (leader != BrokerId.None)
            member.AddLeader(leader);
        using RoutedResult result = await leaders.CallAsync(leader, call);
        return Array.Find(result.Parts, static part => part.Error != ErrorCode.None)?.Failure;
    }
}
