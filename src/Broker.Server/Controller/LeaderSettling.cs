using Broker.Metadata;
using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Controller;

/// <summary>
/// Keeps clients from being sent to a dead leader. Every other broker is pinged before it is named as a leader. For a
/// second after a peer session ends, requests wait for the election of partitions that have no leader. Thread-safe.
/// </summary>
/// <param name="hasSession">Whether this broker currently has a peer session with that broker.</param>
/// <param name="signOfLife">Pings a broker. Completes on its response, the end of its session, or the timeout.</param>
internal sealed class LeaderSettling(
    BrokerId self,
    Func<BrokerId, bool> hasSession,
    Func<BrokerId, TimeSpan, CancellationToken, Task> signOfLife,
    TimeProvider time)
{
    /// <summary>The ping timeout. A live broker that takes longer is still named as the leader.</summary>
    public static readonly TimeSpan Answer = TimeSpan.FromMilliseconds(100);

    /// <summary>The wait for a leader: several times what an election takes after a process ends.</summary>
    public static readonly TimeSpan Election = TimeSpan.FromMilliseconds(400);

    /// <summary>How long after the end of a peer session requests wait for elections.</summary>
    public static readonly TimeSpan Recent = TimeSpan.FromSeconds(1);

    private readonly Pulse _changes = new();
    private readonly SharedPings _pings = new(broker => signOfLife(broker, Answer, CancellationToken.None));
    private long _lastLoss = long.MinValue;

    private bool HasLostRecently => Volatile.Read(ref _lastLoss) is var last
        && last != long.MinValue
        && time.GetElapsedTime(last) < Recent;

    /// <summary>A session with a peer ended.</summary>
    public void Lost() => Volatile.Write(ref _lastLoss, time.GetTimestamp());

    /// <summary>A leader may have changed.</summary>
    public void Changed() => _changes.Fire();

    /// <summary>On cancellation it returns at once, and the caller uses the leaders known so far.</summary>
    public async ValueTask SettleAsync(
        IClusterView view, IReadOnlyCollection<TopicImage> topics, CancellationToken cancellation)
    {
        try
        {
            await HearFromLeadersAsync(view, topics, cancellation);
            if (HasLostRecently)
                await UntilLedAsync(view, topics, cancellation);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return;
        }
    }

    private async ValueTask HearFromLeadersAsync(
        IClusterView view, IReadOnlyCollection<TopicImage> topics, CancellationToken cancellation)
    {
        var leaders = new SortedSet<BrokerId>();
        foreach ((TopicImage topic, int partition) in Partitions(topics))
            leaders.Add(view.LeaderOf(topic, partition).Leader);

        leaders.Remove(self);
        leaders.Remove(BrokerId.None);
        Task[] pings = [.. leaders.Select(_pings.PingAsync)];
        await Waiting.AllAsync(pings).WithinAsync(Answer, time, cancellation);
    }

    private async ValueTask UntilLedAsync(
        IClusterView view, IReadOnlyCollection<TopicImage> topics, CancellationToken cancellation)
    {
        var open = new Stack<(TopicImage Topic, int Partition)>(
            Partitions(topics).Where(each => !IsLed(view, each.Topic, each.Partition)));
        await _changes.UntilAsync(() => AreLed(view, open), Election, time, cancellation);
    }

    private bool IsLed(IClusterView view, TopicImage topic, int partition) =>
        view.LeaderOf(topic, partition).Leader is var leader
        && leader != BrokerId.None
        && (leader == self || hasSession(leader));

    // A partition with a leader is not checked again, because thousands of elections each fire a notification.
    private bool AreLed(IClusterView view, Stack<(TopicImage Topic, int Partition)> open)
    {
        while (open.TryPeek(out (TopicImage Topic, int Partition) next) && IsLed(view, next.Topic, next.Partition))
            open.Pop();

        return open.Count == 0;
    }

    private static IEnumerable<(TopicImage Topic, int Partition)> Partitions(IReadOnlyCollection<TopicImage> topics) =>
        topics.SelectMany(topic => Enumerable.Range(0, topic.Partitions.Count).Select(index => (topic, index)));
}
