using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Restoring;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Broker.Server.Security;
using Broker.Server.Services.Admin.Queues;

namespace Broker.Server.Services.Admin.Restoring;

/// <summary>Plans and starts the restore of a topic or queue (decision 0064). Thread-safe.</summary>
/// <param name="catalog">Null if this broker has no backups.</param>
/// <param name="prepareQueue">Provides the share group of a new queue.</param>
internal sealed class TopicRestorer(
    IClusterView cluster,
    IBackupCatalog? catalog,
    QueueChanges changes,
    Func<CallContext, string, Task> prepareQueue,
    TopicService topics,
    LiveOptions options,
    RandomIds ids,
    Authorizer authorizer,
    TimeProvider time)
{
    /// <summary>For the restore, and for the operator to choose a retention.</summary>
    private const long RetentionMarginMs = 3_600_000;

    public async Task<TopicRestorePlan> PlanAsync(CallContext call, TopicRestoreRequest request) =>
        (await DraftAsync(call, request)).Plan;

    public async Task<TopicRestorePlan> StartAsync(CallContext call, TopicRestoreRequest request)
    {
        Draft draft = await DraftAsync(call, request);
        foreach (string queue in draft.Queues)
            await prepareQueue(call, queue);
        await changes.CommitAsync(call, draft.Steps);
        return draft.Plan;
    }

    private async Task<Draft> DraftAsync(CallContext call, TopicRestoreRequest request)
    {
        // A backup has records that were deleted on purpose, so Read on the topic is not enough.
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Alter, Resource.Cluster));
        Authorize(call, request);
        if (request is { Time: not null, Point: not null })
            throw new AdminException(ErrorCode.InvalidRequest, "Give either a time or a point.");
        if (InternalTopics.IsInternal(request.Topic))
            throw new AdminException(ErrorCode.InvalidTopicException, "Internal topics need 'broker restore'.");
        if (catalog is null)
        {
            throw new AdminException(
                ErrorCode.ResourceNotFound,
                "The cluster has no backups: they need remote.storage.url and backup.enable.");
        }

        await changes.CatchUpAsync(call);
        if (cluster.Image.Level < FeatureLevel.TopicRestores)
            throw new AdminException(ErrorCode.UnsupportedVersion, "Restoring a topic needs feature level 10.");

        using var expiry = new CancellationTokenSource(call.Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(expiry.Token, call.Cancellation);
        try
        {
            var draft = new Draft(await catalog.FindAsync(request.Topic, request.Time, request.Point, either.Token)
                ?? throw new AdminException(
                    ErrorCode.ResourceNotFound,
                    $"No such backup point has a topic {AuditLog.Quote(request.Topic)}. Check the name, and the "
                    + "retained points with 'broker backup list'."));
            if (draft.Point.IsUnproven)
                draft.Notes.Add("Partitions had no leader, so this point may hold only a part of a transaction.");
            await AddAsync(call, draft, request, either.Token);
            return draft;
        }
        catch (Exception failure) when (
            failure is IOException || (failure is OperationCanceledException && expiry.IsCancellationRequested))
        {
            string cause = failure is IOException ? failure.Message : "it took too long; name a point";
            throw new AdminException(ErrorCode.KafkaStorageError, $"The backup cannot be read: {cause}");
        }
    }

    private void Authorize(CallContext call, TopicRestoreRequest request) => AdminException.ThrowIfFailed(
        authorizer.Denial(call, AclOperation.Read, Resource.Topic(request.Topic))
        ?? topics.Denial(call, AclOperation.Create, request.NewName ?? request.Topic));

    private async Task AddAsync(CallContext call, Draft draft, TopicRestoreRequest request, CancellationToken token)
    {
        (TopicImage source, string name) = (draft.Point.Image.Topics[request.Topic], request.NewName ?? request.Topic);
        if (cluster.Image.FindTopic(name) is { } existing)
        {
            throw new AdminException(ErrorCode.TopicAlreadyExists, cluster.Image.TopicRestores.ContainsKey(existing.Id)
                ? $"Topic '{name}' is being restored already."
                : $"Topic '{name}' exists, and a restore never overwrites one. Choose a new name, or delete it first.");
        }

        int factor = request.ReplicationFactor ?? source.Partitions.Max(partition => partition.Target.Length);
        var spec = new TopicWish(
            name, ids.NewTopicId(), source.Partitions.Count, factor, [], [.. ConfigsOf(draft, source, name, request)]);
        (ErrorCode code, string? message) = (await topics.CreateAsync(call, [spec], validateOnly: true))[0];
        AdminException.ThrowIfFailed(code, message);

        var restore = new TopicRestore(draft.Point.Number, source.Id, request.WithGroups);
        string[] groups = request.WithGroups
            ? [.. (await catalog!.OffsetsOfAsync(restore, token))
                .Select(each => each.Key).Order(StringComparer.Ordinal)]
            : [];
        foreach (string group in groups)
            AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Read, Resource.Group(group)));
        if (groups.Length > 0)
            draft.Notes.Add($"The restore of {name} ends only while its consumer groups have no members.");
        foreach ((PartitionId id, DateTimeOffset cut) in draft.Point.Carried.Where(each => each.Key.Topic == source.Id))
            draft.Notes.Add($"{source.Name}-{id.Index} had no leader, and is restored as of {cut:u}.");

        draft.Steps.Add(new BeginTopicRestore(spec, restore));
        draft.Topics.Add(new(name, spec.Partitions, factor, await catalog!.BytesOfAsync(restore, token), groups));
        if (source.Settings.IsQueue)
            await AddQueueAsync(call, draft, request, name, token);
    }

    private async Task AddQueueAsync(
        CallContext call, Draft draft, TopicRestoreRequest request, string name, CancellationToken token)
    {
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Read, Resource.Group(name))
            ?? authorizer.Denial(call, AclOperation.AlterConfigs, Resource.Group(name)));
        var configs = draft.Point.Image.ConfigsOfGroup(request.Topic).Remove(ShareConfigTable.DeadLetterOwner)
            .ToDictionary(each => each.Key, string? (each) => each.Value);
        if (configs.GetValueOrDefault(ShareConfigTable.DeadLetterTopic) is { Length: > 0 } letters)
        {
            AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Write, Resource.Topic(letters)));
            if (cluster.Image.FindTopic(letters) is null && draft.Point.Image.FindTopic(letters) is not null
                && !draft.Topics.Exists(each => each.Name == letters))
            {
                // With its groups, or a redrive would repeat the letters that it has already returned.
                var dead = request with { Topic = letters, NewName = null, Configs = null, WithGroups = true };
                Authorize(call, dead);
                await AddAsync(call, draft, dead, token);
            }
        }

        draft.Queues.Add(name);
        if (configs.Count > 0)
            draft.Steps.Add(changes.Configure(call, name, configs));
    }

    private Dictionary<string, string?> ConfigsOf(
        Draft draft, TopicImage source, string name, TopicRestoreRequest request)
    {
        var configs = source.Configs
            .Remove(TopicConfigTable.LeaderThrottledReplicas).Remove(TopicConfigTable.FollowerThrottledReplicas)
            .ToDictionary(each => each.Key, string? (each) => each.Value);
        long age = (long)(time.GetUtcNow() - draft.Point.Time).TotalMilliseconds;
        if (options.At(cluster.Image).Topics.Configs.SettingsOf(source) is { Deletes: true, RetentionMs: >= 0 } settings
            && age > settings.RetentionMs / 10 && request.Configs?.ContainsKey(TopicConfigTable.RetentionMs) != true)
        {
            long raised = settings.RetentionMs + age + RetentionMarginMs;
            configs[TopicConfigTable.RetentionMs] = $"{raised}";
            draft.Notes.Add(
                $"{name} gets retention.ms={raised} instead of {settings.RetentionMs}, so that its records do not "
                + "expire at once.");
        }

        foreach ((string key, string? value) in request.Configs ?? new Dictionary<string, string?>())
            configs[key] = value;
        return configs;
    }

    private sealed record Draft(FoundPoint Point)
    {
        public List<ControllerRequest> Steps { get; } = [];

        public List<RestoredTopic> Topics { get; } = [];

        public List<string> Queues { get; } = [];

        public List<string> Notes { get; } = [];

        public TopicRestorePlan Plan => new(Point.Number, Point.Time, Topics, Notes);
    }
}
