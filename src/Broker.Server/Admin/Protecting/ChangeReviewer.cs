using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Protecting;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.Transient;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Configs;
using static Broker.Protocol.Admin.Protecting.ProposedChange;

namespace Broker.Server.Admin.Protecting;

/// <summary>
/// The dry run: what changes would discard, what uses their resources, and whether a protection refuses them. It
/// reports the review by which the controller decides, and every tool shows this result. Thread-safe.
/// </summary>
internal sealed class ChangeReviewer(
    IClusterView cluster, DeletionReviewer deletions, LiveOptions options, ReviewContext context, Authorizer authorizer)
{
    private const int MaxChanges = 200_000;
    private const int MaxWarnings = 10;

    public async Task<ReviewChangesResponse> ReviewAsync(CallContext call, ReviewChangesRequest request)
    {
        IReadOnlyList<ProposedChange> changes = request.Changes;
        if (changes.Count > MaxChanges)
            throw AdminException.Invalid($"A dry run has at most {MaxChanges} changes.");
        ProposalAccess access = new(call, authorizer);
        foreach (ProposedChange change in changes)
            access.Require(change ?? throw AdminException.Invalid("A change is null."));

        ClusterImage image = await cluster.CatchUpAsync(call);

        // The change itself needs Write on a dead-letter topic, so it will be refused.
        changes = [.. changes.Select(each =>
            each.Configs?.GetValueOrDefault(ShareConfigTable.DeadLetterTopic)?.Trim() is [_, ..] target
            && !authorizer.CanSeeTopic(call, target)
                ? each with
                {
                    Configs = each.Configs.Where(at => at.Key != ShareConfigTable.DeadLetterTopic).ToDictionary(),
                }
                : each)];
        ChangeDraft draft = new(image) { MayApply = context.MayApply };
        MetadataRecord[][] records =
            ProposedRecords.Apply(draft, changes, DeadLetterOwner.Encode(call), out Refusal? invalidPolicies);
        foreach ((int index, ProposedChange change) in changes.Index())
        {
            if (DeletionOf(change) is { } own && deletions.ScanOf(call, image, own) is { ReasonToKeep: null } letters)
                records[index] = [.. records[index], .. draft.DeleteTopic(letters.Topic.Name)];
        }

        MetadataReview review = draft.Review(context);
        Cascade cascade = draft.CascadeOf(records.SelectMany(each => each));
        var uses = await deletions.ReviewAsync(
            call, image, [.. changes.Where(each => !each.SkipsUsage).Select(DeletionOf).OfType<ProposedChange>()]);
        ILookup<object, string> warnings = WarningsOf(image, [.. changes.Where(ChangesAccess)]);
        return new([.. changes.Zip(records, (each, made) => RefuseAcl(each) ?? Complete(Review(each, made), made))]);

        ChangeReview? RefuseAcl(ProposedChange change) =>
            change is { Action: Create, Kind: AclEntry } && AclRules.Check(change.Acl!) is { } problem
                ? new([], [], problem)
                : null;

        ChangeReview Complete(ChangeReview result, MetadataRecord[] made) => result with
        {
            Discards =
            [
                .. result.Discards,
                .. cascade.Describe(made, access.Sees).Select(each => new DiscardedData(each) { IsSideEffect = false }),
            ],
            Refusal = result.Refusal is { } text ? authorizer.Redact(call, text) : null,
        };

        ChangeReview Review(ProposedChange change, MetadataRecord[] made)
        {
            string? refusal = review.RefusalOf(made)?.Message;
            switch (change.Action, change.Kind)
            {
                case (Authorize, _):
                    return new([], []);
                case (Purge or PurgeProtected, _):
                    return ReviewPurge(call, image, change);
                case (Configure, ProposedChange.Broker):
                    DiscardedData[] losses = [.. LossesOfDefaults(image, draft.Image, change)];
                    return new(losses, [], losses is [] ? null : refusal);
                case (Configure, _):
                    return new(
                        [.. LossesOfConfigs([.. review.LossesOf(made)], change, access)],
                        [.. change.Configs!.Select(ProposedRecords.MistakeOf).OfType<string>().Take(MaxWarnings)],
                        refusal);
                case (Create, _) when ChangesAccess(change):
                    return new([], [.. warnings[SubjectOf(change)].Distinct().Take(MaxWarnings)]);
            }

            ProposedChange? own = DeletionOf(change);
            ChangeReview result =
                own is null ? new([], [.. WarningOf(change, made)]) : uses.GetValueOrDefault(own, new([], []));

            // The name may be protected without a topic, and a command cannot bring an expiry forward.
            string? topic = own is { Kind: not DeclaredQueue } ? own.Name : null;

            // Deleting a queue by the name of any other topic deletes only a share group.
            bool staysAnyway = topic is null
                || (own!.Kind == Queue && image.FindTopic(topic) is { } other && image.FindQueue(other) is null);
            return result with
            {
                Discards = [.. Describe(review.LossesOf(made), change)],
                Refusal = (staysAnyway ? null : ProtectedNames.Refuse(image, topic!, ProtectedNames.Stays)?.Message)
                    ?? refusal,
                IsQueue = topic is null ? null : image.FindQueue(topic) is not null,
            };
        }

        IEnumerable<string> WarningOf(ProposedChange change, MetadataRecord[] made) =>
            ProposedRecords.IsOfPolicy(change) && invalidPolicies is { Message: var cause }
                ? [$"the policies were not reviewed: {cause}"]
            : change.Action == Delete && made is [] ? [$"there is no such {change.Kind}"]
            : [];

        // A replicated queue is named by its topic, so only a transient one stays a declared queue.
        ProposedChange? DeletionOf(ProposedChange change) => change switch
        {
            { Action: Delete, Kind: Topic or Queue } => change,
            { Action: Delete, Kind: DeclaredQueue, Host: var host }
                when image.FindQueue(host ?? TopologyNames.DefaultHost, change.Name) is { } queue =>
                queue.Kind.IsInMemory ? change with { Name = queue.ExactId }
                : authorizer.CanSeeTopic(call, queue.Name) ? change with { Kind = Queue, Name = queue.Name }
                : null,
            _ => null,
        };

        // What is deleted comes first, and needs no name. A topic's deletion leaves a queue's dead letters.
        IEnumerable<DiscardedData> Describe(IEnumerable<Loss> losses, ProposedChange change) =>
            change.Action != Delete || ProposedRecords.IsOfPolicy(change) || change.Kind == VirtualHost
            || losses.FirstOrDefault() is not { IsOfRoute: false } own
                ? Summarize(losses, change)
                : Summarize(losses.Skip(1).Where(each => !each.IsDeletion), change)
                    .Prepend(new(change.Kind == Topic ? DataLoss.OfTopic : own.Description) { IsSideEffect = false });

        IEnumerable<DiscardedData> Summarize(IEnumerable<Loss> losses, ProposedChange change) =>
            Loss.Summarize(losses, access.Sees)
                .Select(each => new DiscardedData(each) { IsSideEffect = change.Action == Delete });
    }

    private static bool ChangesAccess(ProposedChange change) =>
        change is { Action: Create, Kind: VirtualHost or ProposedChange.Team or AclEntry };

    /// <summary>A loss by another config comes from a new default, and is reported for that change.</summary>
    private static IEnumerable<DiscardedData> LossesOfConfigs(
        Loss[] losses, ProposedChange change, ProposalAccess access) => losses
        .Where(each => each.Config is not null && change.Configs!.ContainsKey(each.Config))
        .Select(each => new DiscardedData(each.Description, each.Config))
        .Concat(Loss.Summarize(losses.Where(each => each.Config is null), access.Sees)
            .Select(each => new DiscardedData(each)));

    private ChangeReview ReviewPurge(CallContext call, ClusterImage image, ProposedChange change)
    {
        (string loss, Removal removal) = change.Kind == Topic
            ? (DataLoss.OfTopic, Removal.DeleteRecords)
            : ("its waiting and delayed jobs are discarded", Removal.PurgeJobs);
        bool isCopy = change.Kind == Topic && image.FindTopic(change.Name) is { } topic
            && image.RunningCopyOf(topic.Id) is not null;
        string? refusal = ProtectionGuard.Refuse(image, change.Name, removal)?.Message;
        if (refusal is not null && change.Action == PurgeProtected)
        {
            refusal = authorizer.MayOverride(call, image, change.Name)
                ? null
                : $"'{change.Name}' is protected. To override that, you need Alter on the cluster, or on all the names "
                    + "that its protections cover.";
        }

        return new(
            [new(loss)], [],
            refusal ?? (isCopy ? "it is being copied from another cluster; delete its records there" : null));
    }

    private static object SubjectOf(ProposedChange change) => change.Kind == AclEntry
        ? change.Acl!
        : new NameOwner(change.Name, IsHost: change.Kind == VirtualHost);

    private static ILookup<object, string> WarningsOf(ClusterImage image, ProposedChange[] created)
    {
        object[] subjects = Array.ConvertAll(created, SubjectOf);
        return AccessWarnings.FindAround(image, [.. subjects.OfType<AclBinding>()], [.. subjects.OfType<NameOwner>()])
            .SelectMany(each => each.Causes, (each, cause) => (cause, each.Text))
            .ToLookup(each => each.cause, each => each.Text);
    }

    /// <summary>A setting's own <see cref="DiscardRule"/> also covers offsets, backups and later topics.</summary>
    private IEnumerable<DiscardedData> LossesOfDefaults(ClusterImage before, ClusterImage after, ProposedChange change)
    {
        (StaticValues old, StaticValues now) = (options.KeptAt(before), options.KeptAt(after));
        return from setting in now.KeepingLessThan(old)
               let config = change.Configs!.ContainsKey(setting.Key) ? setting.Key : KeptValues.Config
               where change.Configs!.ContainsKey(config)
               select new DiscardedData(setting.Role.Discards!.Loss(old[setting], now[setting])!, config);
    }
}
