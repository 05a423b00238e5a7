using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Restoring;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Broker.Server.Monitoring;
using Broker.Server.Monitoring.Teams;
using Broker.Server.Queues.Admin;
using Broker.Server.Routing.Schemas;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin.Restoring;

/// <summary>Plans and starts the restore of a topic or queue (docs/design/disaster-recovery.md). Thread-safe.</summary>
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
    BrokerReports reports,
    TeamUsage teams,
    ISchemaRegistry? registry,
    TimeProvider time)
{
    /// <summary>For the restore, and for the operator to choose a retention.</summary>
    private const long RetentionMarginMs = 3_600_000;

    private const int MaxListedLosses = 100;

    public async Task<TopicRestorePlan> PlanAsync(CallContext call, TopicRestoreRequest request)
    {
        Draft draft = await DraftAsync(call, request, holds: false);
        await RestoreSubjectsAsync(call, draft, validateOnly: true);
        return draft.Plan;
    }

    public async Task<TopicRestorePlan> StartAsync(CallContext call, TopicRestoreRequest request)
    {
        Draft draft = await DraftAsync(call, request, holds: true);
        foreach (string queue in draft.Queues)
            await prepareQueue(call, queue);

        // Subjects are not in the metadata. They come first, so that a repeated request completes the restore.
        await RestoreSubjectsAsync(call, draft, validateOnly: false);
        await changes.CommitAsync(call, draft.Steps);
        return draft.Plan;
    }

    private async Task<Draft> DraftAsync(CallContext call, TopicRestoreRequest request, bool holds)
    {
        Authorize(call, request);
        if (request is { Time: not null, Point: not null })
            throw new AdminException(ErrorCode.InvalidRequest, "Give either a time or a point.");
        if (InternalTopics.IsInternal(request.Topic))
            throw new AdminException(ErrorCode.InvalidTopicException, "Internal topics need 'broker restore'.");
        if (catalog is null)
            throw new AdminException(ErrorCode.ResourceNotFound, BackupAdmin.NoBackups);

        await cluster.CatchUpAsync(call);

        using var expiry = new CancellationTokenSource(call.Timeout, time);
        using var halfway = new CancellationTokenSource(call.Timeout / 2, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(expiry.Token, call.Cancellation);
        try
        {
            var draft = new Draft(await catalog.FindAsync(request.Topic, request.Time, request.Point, either.Token)
                ?? throw NotFound(request));
            if (request.Time > time.GetUtcNow().AddSeconds(5))
            {
                draft.Notes.Add(
                    $"{request.Time:u} is in the future (it is now {time.GetUtcNow():u}), so this is the topic's "
                    + "latest point. A time without a zone is UTC; for a local time, add its offset, such as +01:00.");
            }

            if (draft.Point.IsUnproven)
            {
                NotePartial(
                    draft, request, "Partitions had no leader, so this point may hold only a part of a transaction.");
            }

            await AddAsync(call, draft, request, either.Token);
            await CheckTeamsAsync(call, draft, either.Token);
            await CheckSpaceAsync(draft, either.Token);
            foreach (BeginTopicRestore step in holds ? draft.Steps.OfType<BeginTopicRestore>() : [])
                await catalog.HoldAsync(step.Restore.Point, step.Topic.Id, either.Token);

            using var optional = CancellationTokenSource.CreateLinkedTokenSource(halfway.Token, call.Cancellation);
            if (request.Point is null)
                await NotePredecessorAsync(draft, request.Topic, optional.Token);
            if (request.AcceptDataLoss)
                await NoteLossesAsync(draft, optional.Token);
            call.Cancellation.ThrowIfCancellationRequested();
            return draft;
        }
        catch (Exception failure) when (
            failure is IOException || (failure is OperationCanceledException && expiry.IsCancellationRequested))
        {
            string cause = failure is IOException ? failure.Message : "it took too long; name a point";
            throw new AdminException(ErrorCode.KafkaStorageError, $"The backup cannot be read: {cause}");
        }
    }

    private static void NotePartial(Draft draft, TopicRestoreRequest request, string note) =>
        draft.Notes.Add(request.AcceptDataLoss ? note : throw new AdminException(
            ErrorCode.InvalidRequest,
            $"Backup point {draft.Point.Number} is partial. {note} To restore it, add --accept-data-loss."
            + (draft.Point.LastComplete is { } last ? $" For the last complete point, use --point {last}." : "")));

    private static AdminException NotFound(TopicRestoreRequest request)
    {
        string topic = AuditLog.Quote(request.Topic);
        string cause = request switch
        {
            { Point: { } point } => $"Backup point {point} does not exist, or has no topic {topic}.",
            { Time: { } latest } => $"No backup point from {latest:u} or earlier has a topic {topic}.",
            _ => $"No backup point has a topic {topic}.",
        };
        return new AdminException(
            ErrorCode.ResourceNotFound,
            $"{cause} Check the name, and the retained points with 'broker backup list --config FILE'.");
    }

    private async Task RestoreSubjectsAsync(CallContext call, Draft draft, bool validateOnly)
    {
        bool isUsed = cluster.Image.FindTopic(InternalTopics.Schemas) is not null
            || draft.Copies.Exists(each => each.Settings.ValidatesSchemas);
        if (registry is null || !isUsed)
            return;

        ISubjectRestorer subjects = registry.Subjects
            ?? throw new AdminException(ErrorCode.RequestTimedOut, "The broker is starting; try again.");
        var backup = catalog!.ReadSchemasAsync(draft.Point.Number, call.Cancellation);
        draft.Notes.AddRange(
            await subjects.RestoreAsync(call with { Timeout = call.Timeout / 2 }, draft.Copies, backup, validateOnly));
    }

    private async Task CheckTeamsAsync(CallContext call, Draft draft, CancellationToken token)
    {
        await topics.CheckTeamLimitsAsync(call, draft.Specs);
        ClusterImage image = cluster.Image;
        ImmutableArray<TopicId> own = [.. draft.Specs.Select(spec => spec.Id)];
        foreach (Team team in await RestoreLimits.CheckBytesAsync(draft.Topics, image, teams, catalog!, token))
            draft.Steps.Insert(0, new RequireNoNewRestore(team.Prefix, image.Index, own));
    }

    private async Task CheckSpaceAsync(Draft draft, CancellationToken token)
    {
        ClusterImage image = cluster.Image;
        var usages = image.Brokers.Keys.Where(id => image.IsAlive(id) && image.TakesReplicas(id))
            .ToDictionary(id => id, id => reports.UsageAsync(id, token));
        Dictionary<BrokerId, long?> free = [];
        foreach ((BrokerId id, Task<BrokerUsage?> usage) in usages)
            free[id] = (await usage)?.DiskUsableBytes;
        if (RestoreSpace.Check(draft.OnDisk, free) is { } warning)
            draft.Notes.Add(warning);
    }

    private async Task NotePredecessorAsync(Draft draft, string topic, CancellationToken token)
    {
        try
        {
            if (await catalog!.FindPredecessorAsync(topic, draft.Point, token) is { } earlier)
            {
                draft.Notes.Add(
                    $"{topic} was deleted and created again, and this is the newer topic. For the earlier one, restore "
                    + $"point {earlier.Number}, taken at {earlier.Time:u}.");
            }
        }
        catch (OperationCanceledException) when (token.IsCancellationRequested)
        {
            draft.Notes.Add($"There was no time to search for an earlier topic with the name {topic}.");
        }
    }

    private async Task NoteLossesAsync(Draft draft, CancellationToken token)
    {
        (int count, bool isComplete) = (0, true);
        try
        {
            foreach (BeginTopicRestore step in draft.Steps.OfType<BeginTopicRestore>())
                await catalog!.SurveyAsync(step.Restore, Add, token);
        }
        catch (OperationCanceledException) when (token.IsCancellationRequested)
        {
            isComplete = false;
        }

        if (!isComplete || count > MaxListedLosses)
        {
            draft.Notes.Add(
                $"There may be more losses than this plan lists. 'broker backup verify --point {draft.Point.Number}' "
                + "finds all, and the leaders log what they leave out.");
        }

        void Add(string loss)
        {
            if (++count <= MaxListedLosses)
                draft.Notes.Add($"{loss}.");
        }
    }

    private bool IsAdministrator(CallContext call) => authorizer.Allows(call, AclOperation.Alter, Resource.Cluster);

    // A backup has records that were deleted on purpose, so Read on the topic is not enough.
    private void Authorize(CallContext call, TopicRestoreRequest request)
    {
        (string source, string name) = (request.Topic, request.NewName ?? request.Topic);
        if (!IsAdministrator(call) && cluster.Image.TeamsOf(source).Any(own => own.AllowRestore && own.Contains(name)))
        {
            // Create on both names distinguishes a member of the team from a reader of its topics.
            AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Create, Resource.Topic(source))
                ?? authorizer.Denial(call, AclOperation.Create, Resource.Topic(name)));
        }
        else if (authorizer.Denial(call, AclOperation.Alter, Resource.Cluster) is { } denial)
        {
            throw new AdminException(
                denial.Code,
                $"{denial.Message} Without it, {AuditLog.Quote(source)} and its restored copy must both belong to a "
                + "team that may restore: see 'broker team set --allow-restore'.");
        }

        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Read, Resource.Topic(source))
            ?? topics.Denial(call, AclOperation.Create, name));
    }

    // An administrator's restore is charged to nobody, so it succeeds whichever user has filled a budget.
    private TopicWish AsRestored(CallContext call, TopicWish spec) => spec with
    {
        Purpose = TopicPurpose.Restore,
        Principal = IsAdministrator(call) ? null : TopicService.ChargedPrincipal(call),
    };

    private async Task AddAsync(CallContext call, Draft draft, TopicRestoreRequest request, CancellationToken token)
    {
        (TopicImage source, string name) = (draft.Point.Image.Topics[request.Topic], request.NewName ?? request.Topic);
        if (cluster.Image.FindTopic(name) is { } existing)
        {
            throw new AdminException(ErrorCode.TopicAlreadyExists, cluster.Image.TopicRestores.ContainsKey(existing.Id)
                ? $"Topic '{name}' is being restored already."
                : $"Topic '{name}' exists, and a restore never overwrites one. Choose a new name, or delete it first.");
        }

        int factor = request.ReplicationFactor ?? Math.Max(
            source.Partitions.Max(partition => partition.Target.Length),
            TeamPlanner.MinReplicationFactor(cluster.Image, name));
        Dictionary<string, string?> configs = ConfigsOf(
            draft, RestoredDeclarations.WithoutPolicies(draft.Point.Image, source).Topics[source.Name], name, request);
        var spec = AsRestored(call, new(name, ids.NewTopicId(), source.Partitions.Count, factor, [], [.. configs]));
        AdminException.ThrowIfFailed((await topics.CreateAsync(call, [spec], validateOnly: true))[0]);

        var restore = new TopicRestore(draft.Point.Number, source.Id, request.WithGroups, request.AcceptDataLoss);
        string[] groups = request.WithGroups
            ? [.. (await catalog!.OffsetsOfAsync(restore, token))
                .Select(each => each.Key).Order(StringComparer.Ordinal)]
            : [];
        foreach (string group in groups)
        {
            AdminException.ThrowIfFailed(
                authorizer.Denial(call, AclOperation.Read, Resource.Group(group), isNameKnown: false));
        }

        if (groups.Length > 0)
            draft.Notes.Add($"The restore of {name} ends only while its consumer groups have no members.");
        foreach ((PartitionId id, DateTimeOffset cut) in draft.Point.Carried.Where(each => each.Key.Topic == source.Id))
            NotePartial(draft, request, $"{source.Name}-{id.Index} had no leader, and is restored as of {cut:u}.");

        PartitionGap[] gaps =
            cluster.Image.Level >= FeatureLevel.RestoredGaps ? await catalog!.GapsOfAsync(restore, token) : [];
        draft.Steps.Add(new BeginTopicRestore(spec, restore, gaps is [] ? null : gaps));
        long[] sizes = await catalog!.BytesOfAsync(restore, token);
        draft.Topics.Add(new(name, spec.Partitions, factor, sizes.Sum(), groups));

        // A tiered topic is evicted while it is restored.
        var set = configs.Where(each => each.Value is not null)
            .ToImmutableSortedDictionary(each => each.Key, each => each.Value!, StringComparer.Ordinal);
        TopicSettings effective = new TopicImage(spec.Id, name, source.Partitions, set).Settings;
        if (!effective.IsTiered || effective.IsCopyDisabled)
            draft.OnDisk.Add((sizes, factor));
        draft.Copies.Add(new(source.Name, name, effective));
        if (authorizer.Allows(call, AclOperation.Describe, Resource.Cluster))
            draft.Notes.AddRange(RestoreNotes.OfAcls(draft.Point.Image, cluster.Image, source, name));
        if (draft.Point.Image.FindQueue(source) is not null)
            await AddQueueAsync(call, draft, request, name, token);

        // Last, because its policies change the configs of the earlier steps.
        if (RestoredDeclarations.Plan(call, authorizer, draft.Point.Image, cluster.Image, source, spec, draft.Notes)
            is { } declared && QueueConfigs.MakesQueue(set))
        {
            draft.Steps.Add(ChangeTopology.Of(declared));
            if (declared.Overrides is { } overrides)
                draft.Steps.Add(ChangeTopology.Of(overrides with { Queue = declared.Id }));
        }
    }

    private async Task AddQueueAsync(
        CallContext call, Draft draft, TopicRestoreRequest request, string name, CancellationToken token)
    {
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Read, Resource.Group(name))
            ?? authorizer.Denial(call, AclOperation.AlterConfigs, Resource.Group(name)));
        TopicImage source = draft.Point.Image.Topics[request.Topic];
        var configs = RestoredDeclarations.WithoutPolicies(draft.Point.Image, source).ConfigsOfGroup(request.Topic)
            .Remove(ShareConfigTable.DeadLetterOwner).ToDictionary(each => each.Key, string? (each) => each.Value);
        if (RestoredDeclarations.IsCopy(draft.Point.Image, cluster.Image, source, name))
        {
            configs.Remove(ShareConfigTable.RecordTtlMs);

            // It replaces the dead-letter exchange, for the messages that have expired since the point.
            string own = QueueConfigs.DeadLetterTopicOf(name);
            if (configs.GetValueOrDefault(ShareConfigTable.DeadLetterTopic) == ""
                && authorizer.Allows(call, AclOperation.Write, Resource.Topic(own)))
            {
                configs[ShareConfigTable.DeadLetterTopic] = own;
            }
        }

        ImmutableSortedDictionary<string, string> existing = cluster.Image.ConfigsOfGroup(name);
        string letters = configs.GetValueOrDefault(ShareConfigTable.DeadLetterTopic)
            ?? existing.GetValueOrDefault(ShareConfigTable.DeadLetterTopic, QueueConfigs.DeadLetterTopicOf(name));

        // A queue that is its own dead-letter topic would discard its failed jobs.
        if (letters == name)
            configs[ShareConfigTable.DeadLetterTopic] = letters = QueueConfigs.DeadLetterTopicOf(name);
        // A declared queue has its limit from its arguments and policies, unless a config overrides them.
        if (draft.Point.Image.FindQueue(source)?.Declaration is null
            || configs.ContainsKey(ShareConfigTable.DeliveryCountLimit))
        {
            int limit = OptionsAt(draft.Point).Groups.Share.For(source.Name, draft.Point.Image).DeliveryCountLimit;
            RestoredDeliveryLimit.Keep(
                name, limit, configs, existing, options.At(cluster.Image).Groups.Share, letters != "", draft.Notes);
        }

        bool isConfigured = configs.ContainsKey(ShareConfigTable.DeadLetterTopic);
        if (letters != "" && isConfigured)
        {
            AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Write, Resource.Topic(letters)));
            bool isOwn = letters == QueueConfigs.DeadLetterTopicOf(name);
            if (!isOwn && !authorizer.Allows(call, AclOperation.Read, Resource.Topic(name)))
                draft.Notes.Add($"The dead letters of {name} stay pending until {call.Principal} has Read on it.");
        }

        if (letters != "")
        {
            draft.Notes.AddRange(
                RestoreNotes.OfDeadLetters(draft.Point.Image, cluster.Image, request.Topic, name, letters));
            await AddDeadLettersAsync(call, draft, request, letters, isConfigured, token);
        }

        if (existing.FirstOrDefault(each => configs.GetValueOrDefault(each.Key, each.Value) != each.Value).Key
            is { } replaced)
        {
            draft.Notes.Add($"Group {name} has configs that those of the backup replace, such as {replaced}.");
        }

        draft.Queues.Add(name);
        if (configs.Count > 0)
            draft.Steps.Add(changes.Configure(call, name, configs));
    }

    private async Task AddDeadLettersAsync(
        CallContext call, Draft draft, TopicRestoreRequest request, string name, bool isConfigured,
        CancellationToken token)
    {
        if (cluster.Image.FindTopic(name) is not null || draft.Topics.Exists(each => each.Name == name))
            return;

        if (draft.Point.Image.FindTopic(name) is { } saved)
        {
            if (!isConfigured)
            {
                draft.Notes.Add($"Dead letters stay pending until you also restore {name}, with its groups.");
                return;
            }

            if (draft.Point.Image.TopicRestores.TryGetValue(saved.Id, out TopicRestore? running))
                draft.Notes.Add($"{name} may be incomplete: it was itself being restored from point {running.Point}.");

            // With its groups, or a redrive would repeat the letters that it has already returned.
            var dead = request with { Topic = name, NewName = null, Configs = null, WithGroups = true };
            Authorize(call, dead);
            await AddAsync(call, draft, dead, token);
            return;
        }

        var configs = QueueCreator.InOrder(QueueConfigs.DeadLetterDefaults);
        var spec = AsRestored(call, new(name, default, 1, draft.Topics[^1].ReplicationFactor, [], [.. configs]));
        (ErrorCode code, string? message) = (await topics.CreateAsync(call, [spec], validateOnly: true))[0];
        if (code == ErrorCode.None)
            draft.Steps.Add(changes.Create(call, spec));
        draft.Notes.Add(code == ErrorCode.None
            ? $"The dead-letter topic {name} is created empty."
            : $"Dead letters stay pending until you create {name}. {message ?? ErrorText.MessageFor(code)}");
    }

    private Dictionary<string, string?> ConfigsOf(
        Draft draft, TopicImage source, string name, TopicRestoreRequest request)
    {
        var configs = source.Configs
            .Remove(TopicConfigTable.LeaderThrottledReplicas).Remove(TopicConfigTable.FollowerThrottledReplicas)
            .ToDictionary(each => each.Key, string? (each) => each.Value);
        if (RestoredDeclarations.DropsExpiry(draft.Point.Image, cluster.Image, source, name))
            configs.Remove(QueueConfigs.UnusedExpiryMs);
        if (RestoredDeclarations.IsCopy(draft.Point.Image, cluster.Image, source, name))
            Array.ForEach([QueueConfigs.MaxBacklogRecords, QueueConfigs.Overflow], key => configs.Remove(key));
        TopicConfigDefaults defaults = options.At(cluster.Image).Topics.Configs;
        var effective = defaults.Values.SetItems(source.Configs);
        bool hasOwnPolicy = draft.Point.Image.FindQueue(source) is not null || source.Settings.IsTiered;
        foreach ((string key, string value) in DefaultsThatKeptMore(draft.Point, defaults)
            .Where(each => !hasOwnPolicy || each.Key != TopicConfigTable.CleanupPolicy)
            .Where(each => !configs.ContainsKey(each.Key) && request.Configs?.ContainsKey(each.Key) != true))
        {
            (configs[key], effective) = (value, effective.SetItem(key, value));
            draft.Notes.Add($"{name} keeps {key}={value}, because the brokers' default now discards more.");
        }

        long age = (long)(time.GetUtcNow() - draft.Point.Time).TotalMilliseconds;
        if (TopicSettings.From(effective) is { Deletes: true, RetentionMs: >= 0 } settings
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

    /// <summary>By topic config. A lowered default may be the very reason for the restore.</summary>
    private IEnumerable<(string Key, string Value)> DefaultsThatKeptMore(FoundPoint point, TopicConfigDefaults now) =>
        from earlier in OptionsAt(point).Topics.Configs.Values
        let rule = Settings.Find(now.Find(earlier.Key)!.Key)?.Role.Discards
        let current = now.Values[earlier.Key]
        where earlier.Value != current && rule is not null && rule.KeepingMore(earlier.Value, current) != current
        select (earlier.Key, earlier.Value);

    private BrokerOptions OptionsAt(FoundPoint point) =>
        point.Rules ?? LiveOptions.WithDynamic(options.StaticAt(cluster.Image), point.Image, cluster.Self);

    private sealed record Draft(FoundPoint Point)
    {
        public List<ControllerRequest> Steps { get; } = [];

        public List<RestoredTopic> Topics { get; } = [];

        public List<(long[] Partitions, int Factor)> OnDisk { get; } = [];

        public List<TopicCopy> Copies { get; } = [];

        public List<string> Queues { get; } = [];

        public List<string> Notes { get; } = [];

        public TopicWish[] Specs =>
        [
            .. Steps.OfType<BeginTopicRestore>().Select(step => step.Topic),
            .. Steps.OfType<CreateTopics>().SelectMany(step => step.Wishes),
        ];

        public TopicRestorePlan Plan => new(Point.Number, Point.Time, Topics, Notes);
    }
}
