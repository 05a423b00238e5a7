using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Server.Controller.Messages;

namespace Broker.Server.Controller;

/// <summary>
/// Plans the topics of a request as one decision, each on the image that the earlier ones produce. A retry after a
/// failover succeeds if its change was already committed, which is recognizable because the caller generates topic ids.
/// </summary>
internal static class TopicDecisions
{
    /// <param name="doubted">Brokers that get replicas only if the other brokers do not suffice.</param>
    public static Decision Create(
        ClusterImage image, CreateTopics request, TopicDefaults defaults, IReadOnlySet<BrokerId> doubted,
        MetadataBudget budget)
    {
        // The caller retries this status until its timeout.
        if (DefaultReplication.AwaitsRegistrations(image, defaults) && request.Wishes.Any(DefaultReplication.AppliesTo))
            return new Decision([], new ControllerReply(ControllerStatus.NotLeader));

        var draft = new Draft(image);
        foreach (TopicWish wish in request.Wishes)
        {
            if (image.FindTopic(wish.Id) is { } granted)
            {
                draft.Grant(granted);
                continue;
            }

            Plan plan = TopicPlanner.Create(draft.Image, wish, defaults, doubted);
            if (!wish.Assignments.IsDefaultOrEmpty)
                plan = PinPlanner.PinCreated(plan);
            plan = DefaultReplication.RecordOrigin(wish, plan);
            plan = budget.Admit(draft.Image, Charge(plan, wish.Principal), wish.Purpose);
            draft.Take(plan, wish.Name, next => next.FindTopic(wish.Name)!);
        }

        return draft.Decide(request.ValidateOnly);
    }

    /// <summary>A retry creates nothing, and so cannot begin a restore again that has ended.</summary>
    public static Decision BeginRestore(Decision creation, BeginTopicRestore request)
    {
        if (creation.Records.Count == 0)
            return creation;

        TopicId topic = request.Topic.Id;
        List<MetadataRecord> records = [.. creation.Records, new TopicRestoreChanged(topic, request.Restore)];
        if (request.Gaps is { } gaps)
            records.Add(new OffsetGapsRestored(topic, [.. gaps]));
        return new(records, creation.Reply);
    }

    /// <summary>Keeps restores that start at the same time from exceeding a team's byte limit together.</summary>
    public static Decision CheckRestores(ClusterImage image, RequireNoNewRestore request)
    {
        bool isRetry = request.Own.Any(id => image.FindTopic(id) is not null);
        bool hasMissed = !isRetry && image.TopicRestores.Keys.Select(image.FindTopic).Any(topic =>
            topic!.Name.StartsWith(request.Team, StringComparison.Ordinal)
            && topic.Partitions[0].CreatedAt > request.Index);
        string message = $"Another restore of team '{request.Team}' has just started, and counts against its "
            + "--max-bytes. Try again.";
        return Decision.Of(
            hasMissed ? Plan.Refuse(RefusalReason.TeamLimit, message) : Plan.Nothing, new(ControllerStatus.Done));
    }

    public static Decision EndRestore(ClusterImage image, EndTopicRestore request) => new(
        image.TopicRestores.ContainsKey(request.Topic) ? [new TopicRestoreChanged(request.Topic, null)] : [],
        new ControllerReply(ControllerStatus.Done));

    public static Decision ChangeCopy(ClusterImage image, ChangeTopicCopy request)
    {
        TopicCopyState? current = image.TopicCopies.GetValueOrDefault(request.Topic);
        Plan plan = image.FindTopic(request.Topic) is null || (current != request.Before && current != request.After)
            ? Plan.Refuse(RefusalReason.InvalidRequest, "A copied topic was changed at the same time. Try again.")
            : current == request.Before ? Plan.Of([.. Records()])
            : Plan.Nothing;
        return Decision.Of(plan, new(ControllerStatus.Done));

        // The gaps can change only while the copy runs.
        IEnumerable<MetadataRecord> Records()
        {
            TopicId topic = request.Topic;
            if (current is null && request.After is not null)
                yield return new TopicCopyChanged(topic, request.After);
            if (request.Gaps is { } gaps)
                yield return new OffsetGapsRestored(topic, [.. gaps]);
            if (request.Origin is { } origin && origin != image.TopicOrigins.GetValueOrDefault(topic))
                yield return new TopicOriginChanged(topic, origin);
            if (current is not null && current != request.After)
                yield return new TopicCopyChanged(topic, request.After);
        }
    }

    public static Decision Delete(ClusterImage image, DeleteTopics request)
    {
        var draft = new Draft(image);
        foreach (TopicId id in request.Topics)
        {
            TopicImage? topic = draft.Image.FindTopic(id);
            if (topic is null && image.DeletedTopics.ContainsKey(id))
                draft.Grant(id, "", 0, 0);
            else
                draft.Take(TopicPlanner.Delete(draft.Image, id), topic?.Name ?? "", _ => topic!);
        }

        return draft.Decide(validateOnly: false);
    }

    /// <param name="doubted">Brokers that get replicas only if the other brokers do not suffice.</param>
    public static Decision Grow(
        ClusterImage image, CreatePartitions request, TopicDefaults defaults, IReadOnlySet<BrokerId> doubted,
        MetadataBudget budget)
    {
        var draft = new Draft(image);
        foreach (PartitionsWish wish in request.Wishes)
        {
            if (request.MayBeDone && draft.Image.FindTopic(wish.Topic) is { } grown
                && grown.Partitions.Count == wish.Total)
            {
                draft.Grant(grown);
                continue;
            }

            Plan plan = TopicPlanner.AddPartitions(
                draft.Image, wish.Topic, wish.Total, wish.Assignments, defaults, doubted);
            if (!wish.Assignments.IsDefaultOrEmpty)
                plan = PinPlanner.PinCreated(plan);
            plan = Charge(plan, wish.Principal);
            plan = OrderedPartitions.Keep(draft.Image, plan, wish.HasOrderedReaders);
            draft.Take(budget.Admit(draft.Image, plan), wish.Topic, next => next.FindTopic(wish.Topic)!);
        }

        return draft.Decide(request.ValidateOnly);
    }

    public static Decision Alter(
        ClusterImage image, AlterTopicConfigs request, TopicDefaults defaults, MetadataBudget budget)
    {
        var draft = new Draft(image);
        foreach (TopicConfigWish wish in request.Wishes)
        {
            Plan plan = TopicConfigPlanner.Change(draft.Image, wish, defaults);
            plan = QueueOverrides.AddTo(plan, draft.Image, wish.Topic, wish.Changes, wish.ReplacesAll);
            draft.Take(budget.Admit(draft.Image, plan), wish.Topic, next => next.FindTopic(wish.Id)!);
        }

        return draft.Decide(request.ValidateOnly);
    }

    private static Plan Charge(Plan plan, string? principal) => plan.Records switch
    {
        _ when principal is null => plan,
        [TopicCreated created, ..] => Plan.Of([.. plan.Records, new TopicCharged(created.Topic, principal)]),
        [PartitionsAdded added, ..] => Plan.Of([.. plan.Records, new TopicCharged(added.Topic, principal)]),
        _ => plan,
    };

    private sealed class Draft(ClusterImage image)
    {
        private readonly List<(TopicAnswer Answer, IReadOnlyList<MetadataRecord> Records)> _topics = [];

        public ClusterImage Image { get; private set; } = image;

        public void Take(Plan plan, string name, Func<ClusterImage, TopicImage> find)
        {
            if (plan.Refusal is not null)
            {
                _topics.Add((new TopicAnswer(ControllerFault.Refused, plan.Refusal, name, TopicId.Empty, 0, 0), []));
                return;
            }

            Image = Image.Apply(plan.Records, Image.Index + 1);
            Grant(find(Image));
            _topics[^1] = (_topics[^1].Answer, plan.Records);
        }

        public void Grant(TopicImage topic) =>
            Grant(topic.Id, topic.Name, topic.Partitions.Count, topic.Partitions[0].Replicas.Length);

        public void Grant(TopicId id, string name, int partitions, int factor) =>
            _topics.Add((new TopicAnswer(ControllerFault.None, null, name, id, partitions, factor), []));

        public Decision Decide(bool validateOnly) => new(
            [.. _topics.SelectMany(each => each.Records)],
            new ControllerReply(ControllerStatus.Done) { Topics = [.. _topics.Select(each => each.Answer)] })
        {
            IsValidation = validateOnly,
            Parts = [.. _topics.Select(each => each.Records)],
        };
    }
}
