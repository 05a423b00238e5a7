namespace Broker.Client.Features;

/// <summary>The cluster's finalized feature level, and the levels that its brokers support.</summary>
/// <param name="Level">The finalized level, or null if no broker reports one.</param>
/// <param name="Brokers">The live brokers, sorted by id.</param>
internal sealed record FeatureDescription(int? Level, IReadOnlyList<BrokerLevels> Brokers)
{
    /// <summary>The highest level supported by every broker that reports its levels, or null if none does.</summary>
    public int? SupportedByAll => Brokers.Min(broker => broker.Newest);

    /// <summary>The brokers that report no maximum level, or a lower one than another broker.</summary>
    public IEnumerable<BrokerLevels> HoldingBack
    {
        get
        {
            int? newest = Brokers.Max(broker => broker.Newest);
            return Brokers.Where(broker => broker.Newest is null || broker.Newest < newest);
        }
    }
}
