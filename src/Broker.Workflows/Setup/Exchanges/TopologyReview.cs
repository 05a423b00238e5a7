using Broker.Client;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;
using static Broker.Protocol.Admin.Protecting.ProposedChange;
using static Broker.Workflows.Setup.Exchanges.DeclarationKind;

namespace Broker.Workflows.Setup.Exchanges;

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
            // Unless the plan is too large, the validation reports the change that the broker has refused.
            string unknown = $"the broker could not review the plan's routes, so its losses are unknown ({e.Summary})";

            // The validation drops a creation that is not needed, so another change carries this if there is one.
            Change? lasting = Array.Find(changes, each => each.Wanted is null || each.Kind == ResourceKinds.Policies);
            return [(lasting ?? changes[0], new([new(unknown)], []))];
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
            _ => new(Create, DeclaredQueue, "") { QueueDefinition = DeclaredQueueKind.DefinitionOf(it) },
        };
    }
}
