using Broker.Model;

namespace Broker.Simulation.Worlds.Disasters.Applications;

/// <summary>A transaction with a record in each partition, and its number as a group's offset.</summary>
/// <param name="id">The transactional id, which is also the group's.</param>
internal sealed class Transaction(string id, long number)
{
    public string Id => id;

    public long Number => number;

    public List<Message> Messages { get; } = [];

    /// <summary>Its producer has sent a request to commit it.</summary>
    public bool MayBeCommitted { get; set; }

    /// <summary>The cluster that has acknowledged the commit; empty until then.</summary>
    public ClusterId Cluster { get; set; }

    public DateTimeOffset CommittedAt { get; set; }

    /// <summary>The commit was sent several times, so an earlier cluster may have decided it.</summary>
    public bool WasRetried { get; set; }

    /// <summary>The cluster that has last returned its number as the group's offset; empty if none has.</summary>
    public ClusterId OffsetSeenIn { get; set; }

    public override string ToString() => $"transaction {number} of {id}";
}
