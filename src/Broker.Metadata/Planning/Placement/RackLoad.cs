namespace Broker.Metadata;

/// <summary>What the brokers of a rack carry together while replicas are being placed.</summary>
internal sealed class RackLoad
{
    /// <summary>Its position in the leader racks of the topic that is being placed.</summary>
    public int LeaderRank { get; init; }

    public int Brokers { get; set; }

    public int InTopic { get; set; }

    public int InPartition { get; set; }
}
