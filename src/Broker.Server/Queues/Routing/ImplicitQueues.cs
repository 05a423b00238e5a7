using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Routing;

/// <summary>Creates queues, and the dead-letter topics of subscriptions, on first use. Thread-safe.</summary>
internal sealed class ImplicitQueues(
    IClusterView cluster, AdminService admin, TopicService topics, ShareSubscriptions groups, LiveOptions options)
{
    /// <summary>Temporary queues and dead-letter topics are created only by their owners.</summary>
    public bool MayCreate(string name) => options.At(cluster.Image).Topics.AutoCreate
        && !GeneratedTopics.IsTemporary(name) && QueueImage.SenderByName(name) is null;

    /// <summary>Needs only Create on the topic, unless the queue would take over a group or a topic.</summary>
    public async Task<RouteError?> CreateAsync(CallerAccess access, string name)
    {
        if (access.AuthorizeCreation(name) is { } denial)
            return denial;
        (string[]? read, RouteError? error) = await groups.FindAsync(access.Authorized, name);
        if (error is { Code: not ErrorCode.GroupIdNotFound })
            return error;

        bool isUnused = read is null or [] && cluster.Image.ConfigsOfGroup(name).IsEmpty
            && cluster.Image.FindTopic(QueueConfigs.DeadLetterTopicOf(name)) is null;
        CallContext creator = isUnused ? DeadLetterOwner.AsBroker(access.Caller) : access.Caller;
        AdminException? failure = await admin.RunAsync(creator, QueueOperations.Create, new(name)).FailureAsync();

        // Another client may have created it meanwhile.
        return failure is not null && cluster.Image.FindTopic(name) is null
            ? new(failure.Code, $"Queue '{name}' cannot be created: {failure.Message}") { Cause = failure.Cause }
            : null;
    }

    /// <returns>Null if the topic exists now, or else the reason.</returns>
    public async Task<string?> CreateDeadLetterTopicAsync(string name)
    {
        var configs = QueueConfigs.DeadLetterDefaults.OrderBy(each => each.Key, StringComparer.Ordinal)
            .ToDictionary(each => each.Key, string? (each) => each.Value);
        ChangeResult result = (await topics.CreateAsync(
            CallContext.OfBroker(cluster.Self, CancellationToken.None),
            [new TopicWish(name, default, 1, -1, [], [.. configs]) { Purpose = TopicPurpose.PendingDeadLetters }],
            validateOnly: false))[0];
        return cluster.Image.FindTopic(name) is null
            ? $"Dead-letter topic '{name}' cannot be created. {result.Text}"
            : null;
    }
}
