using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Exchanges;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Exchanges.Admin;

/// <summary>Authorizes and commits changes of policies, and reports their effects. Thread-safe.</summary>
internal sealed class PolicyAdmin(TopologyLog log, TopologyAccess access)
{
    private const int MaxChanges = 10_000;

    public async Task<ChangePoliciesResponse> RunAsync(CallContext call, ChangePoliciesRequest request)
    {
        TopologyRecord[] changes = Decode(call, request);
        PolicyDeclaration[] named = Array.ConvertAll(changes, PolicyPlanner.PolicyOf);
        if (named.GroupBy(each => each.Id).FirstOrDefault(same => same.Skip(1).Any()) is { } repeated)
            throw AdminException.Invalid($"{repeated.First()} appears twice");
        foreach (PolicyDeclaration policy in named.DistinctBy(each => (each.VirtualHost, each.IsOperator)))
        {
            if (policy.IsOperator || !access.OwnsHost(call, policy.VirtualHost))
                access.Require(call, AclOperation.Alter, Resource.Cluster);
        }

        await log.RefreshAsync(call);
        ClusterImage image = log.Image;

        // The caller's own policies are not filtered, so that a denial refuses the change instead of hiding a queue.
        var own = named.Select(each => each.Id).ToHashSet();
        ChangeDraft draft = new(image)
        {
            MayApply = (policy, resource) => own.Contains(policy.Id) || log.Reviews.MayApply(policy, resource),
        };
        MetadataRecord[][] records =
            draft.ChangePolicies(changes, out Refusal? invalid) ?? throw ReplyException.Of(invalid!);
        foreach (PoliciesApplied applied in records.SelectMany(each => each).OfType<PoliciesApplied>())
            access.RequireNoDenial(call, image, applied);
        MetadataReview review = draft.Review(log.Reviews);
        if (review.RefusalOf(records.SelectMany(each => each)) is { } refusal)
            throw log.Refuse(call, refusal);

        PolicyEffect[] effects = [.. changes.Zip(records, (change, made) => EffectOf(image, change, made, review))];
        if (request.ValidateOnly)
            return new(effects);
        if (changes.Where((_, i) => effects[i].Changed).ToArray() is [_, ..] needed)
            await log.ChangePoliciesAsync(call, needed);
        else
            await log.PublishAsync(call);
        return new(effects);
    }

    public static PolicyDeclaration DeclarationOf(PolicyDefinition policy) => new(
        policy.VirtualHost, policy.Name, policy.IsOperator, policy.Pattern, policy.ApplyTo, policy.Priority,
        ExchangeAdmin.TableOf(policy.Definition));

    private static PolicyEffect EffectOf(
        ClusterImage image, TopologyRecord change, MetadataRecord[] records, MetadataReview review)
    {
        PolicyDeclaration policy = PolicyPlanner.PolicyOf(change);
        PoliciesApplied[] moves = [.. records.OfType<PoliciesApplied>()];

        // As in RabbitMQ, a policy may be set before the exchange that it names is declared.
        return new(
            new(policy.Name, policy.VirtualHost, policy.IsOperator),
            Existed: image.Topology.FindPolicy(policy) is not null,
            Changed: !TopologyPlanner.IsDone(image.Topology, change),
            moves.Count(each => !each.Queue.IsEmpty),
            moves.Count(each => each.Queue.IsEmpty),
            [.. Loss.Summarize(review.LossesOf(records).Where(each => !each.IsOfMissingExchange), _ => true)]);
    }

    private TopologyRecord[] Decode(CallContext call, ChangePoliciesRequest request)
    {
        if (request.Set.Count + request.Delete.Count > MaxChanges)
            throw AdminException.Invalid($"one request changes at most {MaxChanges} policies");
        if (request.Set.Any(each => each is null) || request.Delete.Any(each => each is null))
            throw AdminException.Invalid("a policy is null");
        (string? charged, string creator) = (TopicService.ChargedPrincipal(call), DeadLetterOwner.Encode(call));
        return
        [
            .. request.Set.Select(each => DeclarationOf(each) with { Principal = charged, Creator = creator }),
            .. request.Delete.Select(each =>
                new DeclarationRemoved(new PolicyDeclaration(each.VirtualHost, each.Name, each.IsOperator))),
        ];
    }
}
