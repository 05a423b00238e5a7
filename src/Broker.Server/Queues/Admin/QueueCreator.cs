using System.Globalization;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Broker.Server.Queues.Routing;
using Broker.Server.Queues.Services;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Configs;

namespace Broker.Server.Queues.Admin;

/// <summary>
/// Creates a queue, or gives another share group a queue's safe defaults. Everything is validated first, and then the
/// topics and configs are committed as one metadata change. A repeated creation that has nothing to restore succeeds
/// without other brokers. Thread-safe.
/// </summary>
internal sealed class QueueCreator(
    IClusterView cluster,
    QueueChanges changes,
    QueueDeleter deleter,
    ShareGroupRequests groups,
    ShareSubscriptions subscriptions,
    TopicService topics,
    ConfigAlteration configs,
    QueueUses uses,
    Authorizer authorizer,
    AuditLog audit)
{
    private const string DeadLetterConfig = ShareConfigTable.DeadLetterTopic;

    /// <summary>A body of 4 MiB and its headers.</summary>
    private const int MaxMessageBytes = 5 << 20;

    /// <summary>An attempt fails if a client has created one of its two topics meanwhile.</summary>
    private const int MaxAttempts = 3;

    /// <summary>Counts a repeated creation as a use. If that is too late, it creates the queue again.</summary>
    public async Task<CreateQueueResponse> CreateAsync(CallContext call, CreateQueueRequest request)
    {
        CreateQueueResponse response = await RetryAsync(() => TryCreateAsync(call, request));
        uses.Touch(request.Name);
        return response.Created || cluster.Image.FindQueue(request.Name)?.State.IsDeleting == false
            ? response
            : await RetryAsync(() => TryCreateAsync(call, request));
    }

    public Task<SafeDefaultsResponse> ApplySafeDefaultsAsync(CallContext call, SafeDefaultsRequest request) =>
        RetryAsync(() => TryApplySafeDefaultsAsync(call, request.Group));

    /// <summary>Hash order differs between processes, and would change the trace of a simulation.</summary>
    public static Dictionary<string, string?> InOrder(IReadOnlyDictionary<string, string> defaults) => defaults
        .OrderBy(each => each.Key, StringComparer.Ordinal).ToDictionary(each => each.Key, string? (each) => each.Value);

    /// <summary>Whether a reader has created the dead-letter topic, which then has the cluster's retention.</summary>
    private static bool IsAutoCreated(TopicImage deadLetters, string group) =>
        deadLetters.Configs.IsEmpty && deadLetters.Name == QueueConfigs.DeadLetterTopicOf(group);

    /// <summary>The group's dead-letter topic. Empty for none, and null if no config has set a default one.</summary>
    private static string? ChosenDeadLetters(ClusterImage image, string group) =>
        image.FindQueue(group) is { DeadLetterTopic: null }
            ? ""
            : image.ConfigsOfGroup(group).GetValueOrDefault(DeadLetterConfig);

    private static async Task<T> RetryAsync<T>(Func<Task<T>> attempt)
    {
        for (int left = MaxAttempts; ; left--)
        {
            try
            {
                return await attempt();
            }
            catch (AdminException e) when (e.Code == ErrorCode.TopicAlreadyExists && left > 1)
            {
                // The next attempt plans on an image that has the topic.
            }
        }
    }

    private async Task<CreateQueueResponse> TryCreateAsync(CallContext call, CreateQueueRequest request)
    {
        string name = request.Name;
        Dictionary<string, string?> ofGroup = [];
        var ofTopic = InOrder(QueueConfigs.TopicDefaults);
        if (request.MaxBytes is { } limit)
            ofTopic[QueueConfigs.MaxBacklogBytes] = limit.ToString(CultureInfo.InvariantCulture);
        foreach ((string key, string? value) in request.Configs?.Where(each => each.Value is not null) ?? [])
            (key.Split('.')[0] is "share" or "errors" ? ofGroup : ofTopic)[key] = value;
        if (!ofTopic.TryAdd(QueueConfigs.IsQueue, "true"))
            throw new AdminException(ErrorCode.InvalidConfig, $"leave out {QueueConfigs.IsQueue}; it is always true");
        if (ofGroup.Remove(DeadLetterConfig, out string? deadLetters)
            && (deadLetters == "" || deadLetters == name || deadLetters!.StartsWith("__", StringComparison.Ordinal)))
        {
            throw new AdminException(ErrorCode.InvalidConfig, $"'{deadLetters}' can't take dead letters");
        }

        int replicas = request.ReplicationFactor ?? -1;

        // A length limit applies to each partition, so it is exact only with one.
        string? length = ofTopic.GetValueOrDefault(QueueConfigs.MaxBacklogRecords);
        bool hasLength = long.TryParse(length, CultureInfo.InvariantCulture, out long jobs) && jobs >= 0;
        var spec = new TopicWish(name, default, request.Partitions ?? (hasLength ? 1 : -1), replicas, [], [.. ofTopic]);
        AdminException.ThrowIfFailed(topics.CheckCreation(call, spec, isNamedTwice: false));

        // An operator may have switched the dead letters off.
        bool needsDeadLetters = deadLetters is not null;
        bool lacksGroup = false;
        if (IsComplete(name, needsDeadLetters))
        {
            lacksGroup = !request.IsTemporary && await LacksGroupAsync(call, name);
            await changes.RefreshAsync(call);
        }

        if (IsComplete(name, needsDeadLetters))
        {
            Validate(call, ConfigResource.Group, name, ofGroup);
            Validate(call, ConfigResource.Topic, name, ofTopic);
            if (!request.IsTemporary)
                AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Read, Resource.Group(name)));
            if (lacksGroup)
                await groups.CreateAsync(call, name);
            return new(Created: false);
        }

        await changes.AwaitDeletionAsync(call, name);
        await ValidateAsync(call, spec);
        await cluster.CatchUpAsync(call);
        Validate(call, ConfigResource.Group, name, ofGroup);
        ClusterImage image = cluster.Image;
        TopicImage? topic = image.FindTopic(name);
        bool exists = image.FindQueue(topic) is not null;
        if (topic is not null && !exists && !request.ConvertTopic)
        {
            throw new AdminException(
                ErrorCode.TopicAlreadyExists,
                "a topic that is not a queue has this name; choose another, or convert the topic with "
                + $"`{Shell.Command($"broker queue create {name} --convert-topic")}`");
        }

        if (topic is not null)
            Validate(call, ConfigResource.Topic, name, ofTopic);
        var stored = image.ConfigsOfGroup(name);
        foreach ((string key, string value) in QueueConfigs.NewGroupConfigs)
            ofGroup.TryAdd(key, stored.GetValueOrDefault(key, value));
        if (!stored.ContainsKey(ShareConfigTable.MaxRecordLocks))
            changes.AddLockLimit(ofGroup);
        if (exists)
            ofGroup.Clear();
        string? current = ChosenDeadLetters(image, name);

        // Dead letters that are off stay off, unless the request names a topic. A config that is older than the queue
        // does not count if the queue would discard them, or dead-letter to itself.
        if (exists ? current == "" && needsDeadLetters : current == "" || current == name)
            current = null;
        deadLetters = (exists ? current ?? deadLetters : deadLetters ?? current)
            ?? (request.IsTemporary ? "" : QueueConfigs.DeadLetterTopicOf(name));
        if (!exists && !needsDeadLetters && current is null && authorizer.IsEnabled
            && image.FindQueue(deadLetters)?.Declaration is { } declared && !authorizer.HaveSameAcls(deadLetters, name))
        {
            throw new AdminException(
                ErrorCode.InvalidConfig, $"'{deadLetters}' is {declared}; name a topic in {DeadLetterConfig}");
        }

        if (deadLetters != current)
            ofGroup[DeadLetterConfig] = deadLetters;

        List<ControllerRequest> steps = await PlanGroupAsync(call, name, ofGroup, deadLetters, replicas);
        if (topic is null)
            steps.Add(changes.Create(call, changes.WithSizeLimit(spec, MaxMessageBytes)));
        else if (!exists)
            steps.Add(QueueChanges.Configure(topic, ofTopic));
        await topics.CheckTeamLimitsAsync(call, [.. steps.OfType<CreateTopics>().SelectMany(step => step.Wishes)]);
        if (!request.IsTemporary)
        {
            AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Read, Resource.Group(name)));
            await deleter.FinishAsync(call, name);
            await groups.CreateAsync(call, name);
        }

        await changes.CommitAsync(call, steps);
        if (!exists)
            audit.Changed(call, "CreateQueue", $"{Resource.Topic(name)}");
        return new(Created: !exists);
    }

    /// <summary>False if the coordinator does not respond. The first worker then creates a missing group.</summary>
    private async Task<bool> LacksGroupAsync(CallContext call, string name)
    {
        // Outlasts an election, and leaves time to respond before the client gives up.
        CallContext lookup = call with { IsAuthorized = true, Timeout = call.Timeout / 3 };
        return !cluster.MayMissChanges
            && (await subscriptions.FindAsync(lookup, name)).Error is { Code: ErrorCode.GroupIdNotFound };
    }

    /// <summary>Whether this broker's image has the queue and its dead-letter topic, and no deletion of them.</summary>
    private bool IsComplete(string name, bool needsDeadLetters)
    {
        ClusterImage image = cluster.Image;
        return image.FindQueue(name) is { Deletion: null }
            && ChosenDeadLetters(image, name) switch
            {
                null => false,
                "" => !needsDeadLetters,
                var letters => image.FindTopic(letters) is { } topic && !IsAutoCreated(topic, name),
            };
    }

    private async Task<SafeDefaultsResponse> TryApplySafeDefaultsAsync(CallContext call, string group)
    {
        if (!authorizer.Allows(call, AclOperation.DescribeConfigs, Resource.Group(group)))
            AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Describe, Resource.Group(group)));

        // Workers call this at every start. If nothing is missing, they need no metadata quorum and no other ACL.
        if (MissingDefaults(group).Count > 0)
            await cluster.CatchUpAsync(call);

        // Only a missing dead-letter topic loses jobs, so only that refuses a worker that may not change configs.
        if (MissingDefaults(group) is { Count: > 0 } missing && (missing.ContainsKey(DeadLetterConfig)
            || authorizer.Allows(call, AclOperation.AlterConfigs, Resource.Group(group))))
        {
            // A caller who may not create the dead-letter topic still gets the other defaults.
            missing.Remove(DeadLetterConfig, out string? topic);
            Validate(call, ConfigResource.Group, group, missing);
            await changes.CommitAsync(call, await PlanGroupAsync(call, group, missing, "", -1));
            missing = topic is null ? [] : new() { [DeadLetterConfig] = topic };
            await changes.CommitAsync(call, await PlanGroupAsync(call, group, missing, topic ?? "", -1));
        }

        return new(ChosenDeadLetters(cluster.Image, group) != "");
    }

    private Dictionary<string, string?> MissingDefaults(string group)
    {
        ClusterImage image = cluster.Image;
        return QueueConfigs.SafeGroupDefaults.Add(DeadLetterConfig, QueueConfigs.DeadLetterTopicOf(group))
            .Add(ShareConfigTable.IsolationLevel, "read_committed")
            .RemoveRange([.. image.ConfigsOfGroup(group).Keys, .. image.GroupOf(group).ConfigDefaults.Keys])
            .ToDictionary(each => each.Key, string? (each) => each.Value);
    }

    /// <summary>Authorizes and returns the steps that provide the dead-letter topic, if any, and the configs.</summary>
    private async Task<List<ControllerRequest>> PlanGroupAsync(
        CallContext call, string group, Dictionary<string, string?> ofGroup, string deadLetters, int replicas)
    {
        List<ControllerRequest> steps = [];
        var defaults = InOrder(QueueConfigs.DeadLetterDefaults);
        TopicImage? existing = cluster.Image.FindTopic(deadLetters);
        if (existing is null && deadLetters != "")
        {
            var spec = new TopicWish(deadLetters, default, 1, replicas, [], [.. defaults]);
            await ValidateAsync(call, spec);
            steps.Add(changes.Create(call, spec));
        }
        else if (existing is not null && IsAutoCreated(existing, group))
        {
            Validate(call, ConfigResource.Topic, deadLetters, defaults);
            steps.Add(QueueChanges.Configure(existing, defaults));
        }

        // The broker writes dead letters on behalf of the user who configured the topic.
        if (deadLetters != "" && ofGroup.ContainsKey(DeadLetterConfig))
            AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Write, Resource.Topic(deadLetters)));
        if (ofGroup.Count > 0)
            steps.Add(changes.Configure(call, group, ofGroup));
        return steps;
    }

    /// <summary>Throws unless the caller could create the topic, or it exists.</summary>
    private async Task ValidateAsync(CallContext call, TopicWish topic)
    {
        ChangeResult result = (await topics.CreateAsync(call, [topic], validateOnly: true))[0];
        if (result.Code != ErrorCode.TopicAlreadyExists)
            AdminException.ThrowIfFailed(result);
    }

    /// <summary>Throws unless the caller could set the configs.</summary>
    private void Validate(CallContext call, sbyte type, string name, Dictionary<string, string?> values) =>
        AdminException.ThrowIfFailed(
            configs.Validate(call, new ConfigResource(type, name, ReplacesAll: false, QueueChanges.Set(values))));
}
