using MessagePack;

namespace Broker.Metadata.Exchanges;

/// <summary>
/// Sets the type of a virtual host's later queues that are declared without one. The type decides which policies
/// match, and which arguments are valid.
/// </summary>
[MessagePackObject]
internal sealed record DefaultQueueTypeSet([property: Key(0)] string VirtualHost, [property: Key(1)] string Type)
    : TopologyRecord
{
    [IgnoreMember]
    public override int RequiredLevel => FeatureLevel.DefaultQueueTypes;

    /// <summary>Also creates the virtual host if it is missing, so that no queue is declared in between.</summary>
    public Plan PlanFor(ClusterImage image)
    {
        if (Type is not (DeclarationRules.Classic or DeclarationRules.Quorum))
        {
            return Plan.Refuse(
                RefusalReason.InvalidRequest, $"unsupported default queue type '{Type}'; use classic or quorum");
        }

        Plan host = TopologyPlanner.Change(image, new VirtualHostDeclaration(VirtualHost));
        if (host.Refusal is not null || TopologyPlanner.IsDone(image.Topology, this))
            return host;
        return FeatureLevelPlanner.Require(image, RequiredLevel, "A default queue type") is { } tooOld
            ? tooOld
            : Plan.Of([.. host.Records, this]);
    }
}
