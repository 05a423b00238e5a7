using Broker.Client;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Setup;

/// <summary>Adds the broker's dry run to a plan: what each change discards, and what forbids it.</summary>
internal static class PlanReview
{
    /// <summary>Each deletion of a queue takes a lookup on the brokers, and a request has a timeout.</summary>
    private const int DeletionsPerRequest = 500;

    public static async Task AddAsync(SetupPlan plan)
    {
        List<(Change Change, ProposedChange Proposal)> all = [];
        foreach (Change change in ResourceKinds.All.SelectMany(plan.ChangesOf))
        {
            if (await change.Kind.ProposeAsync(plan, change) is { } proposal)
                all.Add((change, proposal));
        }

        // Changes of configs depend on each other, and so do those of access.
        foreach (var same in all.GroupBy(each => each.Proposal.Action))
        {
            foreach (var batch in same.Chunk(same.Key == ProposedChange.Delete ? DeletionsPerRequest : all.Count))
            {
                foreach (((Change change, _), ChangeReview review) in batch.Zip(await ReviewAsync(plan, batch)))
                    Add(plan, change, review);
            }
        }
    }

    private static async Task<IReadOnlyList<ChangeReview>> ReviewAsync(
        SetupPlan plan, (Change Change, ProposedChange Proposal)[] batch)
    {
        try
        {
            return await plan.Cluster.Client.Protections.ReviewAsync(
                Array.ConvertAll(batch, each => each.Proposal), plan.Cluster.Token);
        }
        catch (RequestException e)
            when (ClusterState.IsUnavailable(e) && batch[0].Proposal.Action is ProposedChange.Create)
        {
            // A creation has only warnings.
            return [];
        }
        catch (RequestException e) when (e.Code == ErrorCode.UnsupportedVersion)
        {
            return await OlderClusterReview.RunAsync(plan, batch);
        }
    }

    private static void Add(SetupPlan plan, Change change, ChangeReview review)
    {
        if (review.Owner is { } owner)
        {
            plan.ChangesOf(change.Kind).Remove(change);
            plan.Notes.Add($"{change} is not pruned: it belongs to {owner}");
            return;
        }

        foreach ((string description, string? config) in review.Discards)
        {
            if (change.Differences.Find(each => each.Key == config) is { } difference)
                difference.Loss = description;
            else
                change.Loss = description;
        }

        change.Warnings.AddRange(review.Warnings);
        change.Blocker = review.Refusal ?? (review.InUse is { } use ? $"{use}; stop them before pruning it" : null);
    }
}
