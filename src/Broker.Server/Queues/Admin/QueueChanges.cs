using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Configs;

namespace Broker.Server.Queues.Admin;

/// <summary>Builds, commits and audits the metadata changes of queue operations. The caller authorizes.</summary>
internal sealed class QueueChanges(
    IClusterView cluster, ControllerClient controller, LiveOptions options, RandomIds ids, Authorizer authorizer,
    AuditLog audit)
{
    private static readonly TimeSpan RefreshTimeout = TimeSpan.FromSeconds(1);

    public static ImmutableArray<ConfigChange> Set(Dictionary<string, string?> configs) =>
    [
        .. configs.OrderBy(each => each.Key, StringComparer.Ordinal)
            .Select(each => new ConfigChange(each.Key, ConfigOperation.Set, each.Value)),
    ];

    public static ControllerRequest Configure(TopicImage topic, Dictionary<string, string?> configs) =>
        new AlterTopicConfigs([new(topic.Name, topic.Id, ReplacesAll: false, Set(configs))], ValidateOnly: false);

    public ControllerRequest Configure(CallContext call, string group, Dictionary<string, string?> configs) =>
        Alter(group, replacesAll: false, DeadLetterOwner.Record(call, Set(configs)));

    public ControllerRequest ReplaceConfigs(string group, Dictionary<string, string?> configs) =>
        Alter(group, replacesAll: true, Set(configs));

    public ControllerRequest Create(CallContext call, TopicWish topic) => new CreateTopics(
        [TopicService.Charge(call, topic) with { Id = ids.NewTopicId() }], ValidateOnly: false);

    /// <summary>Raises only Kafka's default limit, and none that the request or an operator has chosen.</summary>
    public TopicWish WithSizeLimit(TopicWish queue, int bytes) =>
        options.At(cluster.Image).Topics.MaxMessageBytes != TopicSettings.Default.MaxMessageBytes
        || queue.Configs.Any(each => each.Key == TopicConfigTable.MaxMessageBytes)
            ? queue
            : queue with { Configs = [.. queue.Configs, new(TopicConfigTable.MaxMessageBytes, $"{bytes}")] };

    /// <summary>Memory limits a new queue's locks, unless the request or an operator has chosen a limit.</summary>
    public void AddLockLimit(Dictionary<string, string?> ofGroup)
    {
        if (options.Own.Groups.Share.HasDefaultLockLimits)
            ofGroup.TryAdd(ShareConfigTable.MaxRecordLocks, ShareConfigTable.LocksByMemory);
    }

    /// <summary>
    /// Makes sure that this broker's image has every completed deletion, if a metadata leader can be reached. It calls
    /// no other broker while the <see cref="ImageLease"/> holds, and never fails.
    /// </summary>
    public async Task RefreshAsync(CallContext call)
    {
        if (controller.Lease is not { IsHeld: true } && !cluster.MayMissChanges)
            await cluster.BarrierAsync(RefreshTimeout, call.Cancellation);
    }

    /// <summary>Waits until a deletion of the queue, if any, has deleted its topic or is rolled back.</summary>
    public async Task AwaitDeletionAsync(CallContext call, string queue)
    {
        if (!await controller.UntilAsync(IsDecided, call.Timeout, call.Cancellation))
            throw new AdminException(ErrorCode.RequestTimedOut, "the queue is being deleted; try again");

        bool IsDecided(ClusterImage image) => !image.GroupOf(queue).State.IsDeleting;
    }

    /// <summary>Returns once this broker's image has the outcome.</summary>
    public async Task CommitAsync(CallContext call, params IReadOnlyList<ControllerRequest> steps)
    {
        if (steps.Count == 0)
            return;

        ClusterImage before = cluster.Image;
        ChangeResult result = await controller.ChangeAsync([.. steps], call.Timeout, AuditLog.Uncancelled);
        foreach ((string action, Resource resource, string detail) in steps.SelectMany(Describe))
            audit.Changed(call, action, resource, result.Code, detail);
        AdminException.ThrowIfFailed(result.For(call, authorizer));

        IEnumerable<(string, Resource, string)> Describe(ControllerRequest step) => step switch
        {
            CreateTopics { Wishes: [var topic] } => [("CreateTopic", Resource.Topic(topic.Name), "")],
            AlterTopicConfigs { Wishes: [var spec] } => [Altered(Resource.Topic(spec.Topic), spec.Changes)],
            AlterGroupConfigs { Spec: var spec } => [Altered(Resource.Group(spec.Group), spec.Changes)],
            BeginTopicRestore { Topic: var topic, Restore: var restore } =>
                [("RestoreTopic", Resource.Topic(topic.Name), $"point={restore.Point} source={restore.Source}")],
            ChangeTopology change when change.Decode() is var record and not QueueOverrides =>
                [TopologyLog.Describe(record)],
            DeleteTopics delete => Deleted(delete.Topics),
            CommitQueueDeletion delete => Deleted(delete.Topics),
            _ => [],
        };

        IEnumerable<(string, Resource, string)> Deleted(IEnumerable<TopicId> topics) =>
            from topic in topics.Select(before.FindTopic).OfType<TopicImage>()
            where result.Code != ErrorCode.None || cluster.Image.FindTopic(topic.Id) is null
            select ("DeleteTopic", Resource.Topic(topic.Name), "");
    }

    private static (string, Resource, string) Altered(Resource resource, ImmutableArray<ConfigChange> changes) => (
        changes.IsEmpty ? "ReplaceConfigs" : "AlterConfigs",
        resource,
        string.Join(", ", changes.Select(change => $"{change.Operation} {change.Name}")));

    private AlterGroupConfigs Alter(string group, bool replacesAll, ImmutableArray<ConfigChange> changes) => new(
        new GroupConfigSpec(
            group, replacesAll, changes, GroupConfigEntries.Defaults(options.StaticAt(cluster.Image), cluster.Image)),
        ValidateOnly: false);
}
