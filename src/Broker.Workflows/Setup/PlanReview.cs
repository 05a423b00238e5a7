using System.Text.Json;
using Broker.Client;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;
using Broker.Workflows.Setup.Exchanges;
using Broker.Workflows.Setup.Kinds;

namespace Broker.Workflows.Setup;

/// <summary>Adds the broker's dry run to a plan: what each change discards, and what forbids it.</summary>
internal static class PlanReview
{
    /// <summary>Each deletion of a queue takes a lookup on the brokers, and a request has a timeout.</summary>
    private const int DeletionsPerRequest = 500;

    /// <summary>Half of the limit on an admin request. The rest is for the changes that every request has.</summary>
    private const int BytesPerRequest = 128 << 10;

    public static async Task AddAsync(SetupPlan plan)
    {
        List<(Change Change, ProposedChange Proposal)> all = [];
        foreach (Change change in ResourceKinds.All.SelectMany(plan.ChangesOf))
        {
            if (await change.Kind.ProposeAsync(plan, change) is { } proposal)
                all.Add((change, proposal));
        }

        // Changes of configs depend on the new defaults, and ACLs on the new teams and virtual hosts. A default is
        // reviewed without the overrides of later requests, which can only add to its losses.
        Dictionary<Change, ChangeReview> reviews = [];
        foreach (var same in all.GroupBy(each => each.Proposal.Action))
        {
            var isShared = same.ToLookup(each => each.Proposal.Kind is ProposedChange.Broker
                || each.Proposal is { Action: ProposedChange.Create, Acl: null });
            bool shares = isShared[true].Sum(each => SizeOf(each.Proposal)) < BytesPerRequest / 2;
            foreach (var part in Split(shares ? isShared[false] : same))
            {
                (Change Change, ProposedChange Proposal)[] batch = [.. shares ? isShared[true] : [], .. part];
                foreach (((Change change, _), ChangeReview review) in batch.Zip(await ReviewAsync(plan, batch)))
                    reviews.TryAdd(change, review);
            }
        }

        (Change, ProposedChange, ChangeReview)[] deletions =
        [
            .. from each in all
               where each.Proposal.Action == ProposedChange.Delete && reviews[each.Change].Owner is null
               select (each.Change, each.Proposal, reviews[each.Change]),
        ];
        foreach ((Change change, ChangeReview review) in await TopologyReview.RunAsync(plan, deletions))
            reviews[change] = review;
        foreach ((Change change, ChangeReview review) in reviews)
        {
            bool hasNoJobs = change.Kind == ResourceKinds.Groups && review.Discards.Count > 0
                && await IsUnusedAsync(plan.Cluster, change.Name);
            Add(plan, change, hasNoJobs ? review with { Discards = [] } : review);
        }

        foreach (ResourceKind kind in ResourceKinds.All)
            plan.ChangesOf(kind).RemoveAll(change => reviews.GetValueOrDefault(change)?.Owner is not null);
    }

    /// <summary>A group's configs can precede the group, as in the first apply to a new cluster.</summary>
    private static async Task<bool> IsUnusedAsync(ClusterState cluster, string group)
    {
        try
        {
            await cluster.Client.Queues.DescribeAsync(group, cluster.Token);
            return false;
        }
        catch (RequestException e)
        {
            return e.Code == ErrorCode.GroupIdNotFound && !(await cluster.TopicsAsync()).ContainsKey(group);
        }
    }

    private static int SizeOf(ProposedChange proposal) =>
        JsonSerializer.SerializeToUtf8Bytes(new([proposal]), ProtectionOperations.Review.Request).Length;

    /// <summary>Returns at least one part, which may be empty.</summary>
    private static IEnumerable<List<(Change, ProposedChange)>> Split(IEnumerable<(Change, ProposedChange)> all)
    {
        (List<(Change, ProposedChange)> part, int bytes) = ([], 0);
        foreach ((Change change, ProposedChange proposal) in all)
        {
            int size = SizeOf(proposal);
            bool isFull = proposal.Action == ProposedChange.Delete && part.Count == DeletionsPerRequest;
            if (part.Count > 0 && (isFull || bytes + size > BytesPerRequest))
            {
                yield return part;
                (part, bytes) = ([], 0);
            }

            part.Add((change, proposal));
            bytes += size;
        }

        yield return part;
    }

    private static async Task<IReadOnlyList<ChangeReview>> ReviewAsync(
        SetupPlan plan, (Change Change, ProposedChange Proposal)[] batch)
    {
        try
        {
            ProposedChange[] proposals = Array.ConvertAll(batch, each => each.Proposal);
            return await plan.Cluster.Client.Protections.ReviewAsync(
                [.. proposals, .. NewTargetsOf(plan, proposals)], plan.Cluster.Token);
        }
        catch (RequestException e)
            when (ClusterState.IsUnavailable(e) && batch[0].Proposal.Action is ProposedChange.Create)
        {
            // A creation has only warnings.
            return [];
        }
        catch (RequestException e) when (e.IsFeatureMissing)
        {
            return KafkaReview.Run(plan, batch);
        }
    }

    /// <summary>The dead-letter topics that the plan creates, which the broker compares with the old ones.</summary>
    private static IEnumerable<ProposedChange> NewTargetsOf(SetupPlan plan, ProposedChange[] proposals)
    {
        HashSet<string?> targets = [.. proposals.Select(each => each.Configs?.GetValueOrDefault(DeadLetters.Config))];

        // A new queue may forward the letters to another new target.
        var next = plan.ChangesOf(ResourceKinds.Queues).Where(each => each.Current is null)
            .ToLookup(each => each.Name, each => each.Subject[DeadLetters.Config]);
        for (Queue<string?> open = new(targets); open.TryDequeue(out string? name);)
        {
            foreach (string? target in next[name ?? ""].Where(targets.Add))
                open.Enqueue(target);
        }

        return from change in plan.ChangesOf(ResourceKinds.Topics).Concat(plan.ChangesOf(ResourceKinds.Queues))
               where change.Current is null && targets.Contains(change.Name)
               let kind = change.Kind == ResourceKinds.Queues ? ProposedChange.Queue : ProposedChange.Topic
               select new ProposedChange(ProposedChange.Configure, kind, change.Name)
               {
                   Configs = change.Subject.Values.Keys
                       .Where(key => (TopicConfigTable.Find(key) ?? GroupConfigTable.Find(key)) is not null)
                       .ToDictionary(key => key, key => change.Subject[key]),
               };
    }

    private static void Add(SetupPlan plan, Change change, ChangeReview review)
    {
        if (review.Owner is { } owner)
        {
            plan.Notes.Add($"{change} is not pruned: it belongs to {owner}");
            return;
        }

        // A conversion is requested by its own option, and deletes a record only after a worker has finished it.
        bool converts = change.Current is null && change.Kind == ResourceKinds.Queues;
        foreach ((string description, string? config) in
            review.Discards.Where(each => !converts || each.Config != QueueConfigs.IsQueue))
        {
            if (change.Differences.Find(each => each.Key == config) is { } difference)
                difference.Loss = description;
            else
                change.Loss = change.Loss is null ? description : $"{change.Loss}; {description}";
        }

        change.Warnings.AddRange(review.Warnings);
        change.Blocker = review.Refusal ?? (review.InUse is { } use ? $"{use}; stop them before pruning it" : null);
    }
}
