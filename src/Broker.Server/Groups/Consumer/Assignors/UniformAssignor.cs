namespace Broker.Server.Groups.Consumer.Assignors;

/// <summary>
/// Gives all members the same number of partitions, as far as their subscriptions allow, and moves only the partitions
/// that this requires. A partition that needs a new owner goes to a member in the rack of one of its replicas, if racks
/// are known and the balance does not suffer.
/// </summary>
internal sealed class UniformAssignor : IAssignor
{
    public string Name => "uniform";

    public IReadOnlyList<PartitionSet> Assign(IReadOnlyList<Reader> readers, KnownTopics topics)
    {
        var balance = new Balance(readers, topics);
        balance.Keep();
        balance.Place();
        balance.Level();
        return balance.Shares();
    }
}
