using System.Collections.Immutable;
using System.Globalization;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Routing.Calls;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Routing.Subscriptions;

/// <summary>
/// Queues and topics that end with their session. A name holds the id of its broker, so a sweep can delete those
/// of a broker that has restarted or is gone, and those whose deletion failed. Thread-safe.
/// </summary>
internal sealed class TemporaryQueues(
    IClusterView cluster, TopicService topics, ShareSubscriptions subscriptions, RandomIds ids)
{
    private const long MaxBytes = 256 << 20;

    private static readonly ImmutableArray<KeyValuePair<string, string?>> QueueSettings =
        [new(QueueConfigs.IsQueue, "true"), new(QueueConfigs.MaxBacklogBytes, $"{MaxBytes}")];

    private static readonly ImmutableArray<KeyValuePair<string, string?>> TopicRetention =
        [new(TopicConfigTable.RetentionBytes, $"{MaxBytes}"), new(TopicConfigTable.SegmentBytes, $"{MaxBytes / 4}")];

    private readonly HashSet<string> _inUse = [];

    // Only the sweep uses it.
    private HashSet<string> _orphans = [];

    public async Task<Routed<Destination>> CreateAsync(CallerAccess access, bool isQueue)
    {
        string name = $"{Destination.TemporaryPrefix}{cluster.Self}.{ids.NewGuid():N}";
        if (access.AuthorizeCreation(name) is { } denial)
            return denial;

        lock (_inUse)
            _inUse.Add(name);
        var spec = new TopicWish(name, TopicId.Empty, 1, -1, [], isQueue ? QueueSettings : TopicRetention);
        ChangeResult created = (await topics.CreateAsync(access.Authorized, [spec], validateOnly: false))[0];
        RouteError? error = new PartResult(-1, created.Code, created.Message).Failure;
        if (error is null && isQueue)
            error = await subscriptions.ConfigureAsync(access.Authorized, name, ShareConfigTable.DeadLetterTopic, "");
        if (error is null && cluster.Image.FindTopic(name) is { } topic)
            return new(new Destination(name, topic.Id, 1, isQueue), null);

        lock (_inUse)
            _inUse.Remove(name);
        return error ?? new RouteError(ErrorCode.UnknownTopicOrPartition, $"Queue '{name}' was deleted at once.");
    }

    /// <summary>The topic is deleted last, so that a sweep finds the leftovers of a failed deletion.</summary>
    public async Task DeleteAsync(CallContext caller, string name)
    {
        if (await subscriptions.DeleteAsync(caller, name) is null or { Code: ErrorCode.GroupIdNotFound }
            && await subscriptions.ClearConfigsAsync(caller, name) is null)
        {
            await topics.DeleteAsync(caller, [name]);
        }

        lock (_inUse)
            _inUse.Remove(name);
    }

    /// <summary>Deletes the queues that had no owner in the previous sweep either.</summary>
    public async Task SweepAsync(CancellationToken stop)
    {
        HashSet<string> before = _orphans;
        _orphans = [.. cluster.Image.Topics.Values.Where(IsOrphan).Select(topic => topic.Name)];
        var self = new CallContext(new Principal($"broker-{cluster.Self}"), "", "", "", stop) { IsAuthorized = true };
        foreach (string name in _orphans.Where(before.Contains).TakeWhile(_ => !stop.IsCancellationRequested))
            await DeleteAsync(self, name);
    }

    private bool IsOrphan(TopicImage topic)
    {
        if (!topic.Name.StartsWith(Destination.TemporaryPrefix, StringComparison.Ordinal)
            || topic.Settings is { IsQueue: false, RetentionBytes: not MaxBytes }
            || topic.Name.Split('.') is not [_, var broker, var random] || !Guid.TryParseExact(random, "N", out _)
            || !int.TryParse(broker, NumberStyles.None, CultureInfo.InvariantCulture, out int owner))
        {
            return false;
        }

        if (owner != cluster.Self.Value)
            return cluster.Controller == cluster.Self && !cluster.WasAliveLately(new BrokerId(owner));
        lock (_inUse)
            return !_inUse.Contains(topic.Name);
    }
}
