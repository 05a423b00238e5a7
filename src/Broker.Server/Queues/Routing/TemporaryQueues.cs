using System.Collections.Immutable;
using System.Globalization;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Controller;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Routing;

/// <summary>
/// Tracks the queues and topics that end with their session. A name holds the id of its broker, so a sweep can delete
/// those of a broker that has restarted or is gone, and those whose deletion failed. Thread-safe.
/// </summary>
internal sealed class TemporaryQueues(IClusterView cluster, AdminService admin, TopicService topics, RandomIds ids)
{
    public const long MaxBytes = 256 << 20;

    private static readonly ImmutableArray<KeyValuePair<string, string?>> TopicRetention =
        [new(TopicConfigTable.RetentionBytes, $"{MaxBytes}"), new(TopicConfigTable.SegmentBytes, $"{MaxBytes / 4}")];

    private readonly HashSet<string> _inUse = [];

    // Only the sweep uses it.
    private HashSet<string> _orphans = [];

    public async Task<Routed<Destination>> CreateAsync(CallerAccess access, bool isQueue)
    {
        string name = TemporaryNames.Create(cluster.Self, ids.NewGuid(), access.Caller.Principal);
        if (access.AuthorizeCreation(name) is { } denial)
            return denial;

        lock (_inUse)
            _inUse.Add(name);
        CreateQueueRequest queue = new(name, Partitions: 1, MaxBytes: MaxBytes, IsTemporary: true);
        TopicWish spec = new(name, TopicId.Empty, 1, -1, [], TopicRetention);
        RouteError? error = RouteError.Of(isQueue
            ? (await admin.RunAsync(access.Authorized, QueueOperations.Create, queue).FailureAsync())?.Result ?? default
            : (await topics.CreateAsync(access.Authorized, [spec], validateOnly: false))[0]);
        if (error is null && cluster.Image.FindTopic(name) is { } topic)
            return new(Destination.Of(cluster.Image, topic), null);

        lock (_inUse)
            _inUse.Remove(name);
        return error ?? new RouteError(ErrorCode.UnknownTopicOrPartition, $"Queue '{name}' was deleted at once.");
    }

    /// <summary>If it fails, a sweep repeats it.</summary>
    public async Task DeleteAsync(CallContext caller, string name)
    {
        if (cluster.Image.FindQueue(name) is not null)
            await admin.RunAsync(caller, QueueOperations.Delete, new(name, Force: true)).FailureAsync();
        else
            await topics.DeleteAsync(caller, [name]);
        lock (_inUse)
            _inUse.Remove(name);
    }

    /// <summary>Deletes the queues that had no owner in the previous sweep either.</summary>
    public async Task SweepAsync(CancellationToken stop)
    {
        HashSet<string> before = _orphans;
        _orphans = [.. cluster.Image.Topics.Values.Where(IsOrphan).Select(topic => topic.Name)];
        var self = CallContext.OfBroker(cluster.Self, stop);
        foreach (string name in _orphans.Where(before.Contains).TakeWhile(_ => !stop.IsCancellationRequested))
            await DeleteAsync(self, name);
    }

    private bool IsOrphan(TopicImage topic)
    {
        if (!GeneratedTopics.IsTemporary(topic.Name)
            || (topic.Settings.RetentionBytes != MaxBytes && cluster.Image.FindQueue(topic) is null)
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
