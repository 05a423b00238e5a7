using Broker.Client;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;
using Broker.Server.Admin.Protecting;
using static Broker.Cli.Setup.Exchanges.DeclarationKind;
using static Broker.Protocol.Admin.Protecting.ProposedChange;

namespace Broker.Cli.Setup.Exchanges;

/// <summary>
/// Has a plan's exchanges, bindings, policies and deletions reviewed in one dry run, because one change can restore a
/// route that another cuts.
/// </summary>
internal static class TopologyReview
{
    private static readonly ResourceKind[] Kinds =
        [ResourceKinds.Exchanges, ResourceKinds.DeclaredQueues, ResourceKinds.Bindings, ResourceKinds.Policies];

    /// <param name="deletions">Of topics and queues, with what the broker has reported about each.</param>
    /// <returns>The reviews that add to those, or replace them.</returns>
    public static async Task<IEnumerable<(Change, ChangeReview)>> RunAsync(
        SetupPlan plan, (Change Change, ProposedChange Proposal, ChangeReview Review)[] deletions)
    {
        Change[] changes = [.. Kinds.SelectMany(plan.ChangesOf).Where(change => IsReviewed(plan, change))];
        if (changes is [])
            return [];
        try
        {
            IReadOnlyList<ChangeReview> reviews = await plan.Cluster.Client.Protections.ReviewAsync(
                [.. changes.Select(Propose), .. deletions.Select(each => each.Proposal with { SkipsUsage = true })],
                plan.Cluster.Token);

            // The validation reports what is wrong with a change.
            return changes.Zip(reviews, (change, review) => (change, review with { Warnings = [] })).Concat(
                deletions.Zip(reviews.Skip(changes.Length), (each, review) =>
                    (each.Change, each.Review with { Discards = review.Discards, Refusal = review.Refusal })));
        }
        catch (RequestException e) when (e.Code is ErrorCode.InvalidRequest or ErrorCode.MessageTooLarge
            or ErrorCode.ClusterAuthorizationFailed or ErrorCode.TopicAuthorizationFailed)
        {
            plan.IsTopologyReviewedHere = true;
            if (e.Code == ErrorCode.MessageTooLarge)
                plan.Notes.Add("the plan is too large for one dry run, so only the listed routes are reviewed");
            return await ReviewListedAsync(plan, changes);
        }
    }

    /// <summary>A declaration never changes, and RabbitMQ's format cannot list a binding to a topic.</summary>
    private static bool IsReviewed(SetupPlan plan, Change change) => change.Kind == ResourceKinds.Policies
        || (change.Kind == ResourceKinds.DeclaredQueues ? change.Action == ChangeAction.Create
            : change.Action != ChangeAction.Update && (plan.File.Import is null || change.Subject[Topic] is null));

    private static ProposedChange Propose(Change change)
    {
        Resource it = change.Subject;
        return (change.Kind, change.Wanted is null) switch
        {
            (ExchangeBindingKind, var deletes) => new(deletes ? Delete : Create, Binding, "")
            {
                BindingDefinition = ExchangeBindingKind.DefinitionOf(it),
            },
            (ExchangeKind, false) => new(Create, Exchange, "") { ExchangeDefinition = ExchangeKind.DefinitionOf(it) },
            (ExchangeKind, true) => new(Delete, Exchange, it[DeclarationKind.Name]!) { Host = HostOf(it) },
            (PolicyKind, false) => new(Create, Policy, "") { PolicyDefinition = PolicyKind.DefinitionOf(it) },
            (PolicyKind, true) => new(
                Delete, it[PolicyKind.Operator] == "true" ? OperatorPolicy : Policy, it[DeclarationKind.Name]!)
            {
                Host = HostOf(it),
            },
            (_, false) => new(Create, DeclaredQueue, "") { QueueDefinition = DeclaredQueueKind.DefinitionOf(it) },
            (_, true) => new(Delete, DeclaredQueue, it[DeclarationKind.Name]!) { Host = HostOf(it) },
        };
    }

    /// <summary>If the broker refuses the dry run, the same review runs here on what it lists.</summary>
    internal static async Task<IEnumerable<(Change Change, ChangeReview Review)>> ReviewListedAsync(
        SetupPlan plan, Change[] changes)
    {
        ChangeDraft listed =
            new(ClusterImage.Empty.Apply([new ClusterCreated(new(Guid.NewGuid()), FeatureLevel.Newest)], 1));
        foreach (ResourceKind kind in Kinds)
            Make(listed, (await kind.ReadAsync(plan.Cluster)).Select(each => new Change(kind, null, each)));

        ChangeDraft draft = new(listed.Image);
        IEnumerable<Change> pruned = plan.ChangesOf(ResourceKinds.DeclaredQueues).Where(each => each.Wanted is null);
        MetadataRecord[][] records = Make(draft, changes.Concat(pruned));
        MetadataReview review = draft.Review(ReviewContext.BuiltIn);
        Cascade cascade = draft.CascadeOf(records.SelectMany(each => each));
        return from each in changes.Zip(records, (change, made) => (change, made))
               let lines = Loss.Summarize(review.LossesOf(each.made), _ => true)
                   .Concat(cascade.Describe(each.made, _ => true))
               select (each.change, new ChangeReview([.. lines.Select(line => new DiscardedData(line))], []));

        static MetadataRecord[][] Make(ChangeDraft draft, IEnumerable<Change> changes) =>
            ProposedRecords.Apply(draft, [.. changes.Select(Propose)], owner: "", out _);
    }
}
