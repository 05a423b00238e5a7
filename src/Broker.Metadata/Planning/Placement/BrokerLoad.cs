using Broker.Model;

namespace Broker.Metadata;

/// <summary>What a broker carries while replicas are being placed.</summary>
/// <param name="index">Its position in the arrays of all <paramref name="brokers"/>.</param>
internal sealed class BrokerLoad(BrokerRegistration broker, RackLoad rack, bool isDoubted, int index, int brokers)
{
    public int Index => index;

    /// <summary>The partitions of all topics that it shares with each other broker.</summary>
    public int[] Shared { get; } = new int[brokers];

    /// <summary>How often each other broker is a follower where this one is the preferred leader.</summary>
    public int[] Followers { get; } = new int[brokers];

    /// <summary>How often each other broker is the second replica where this one is the first.</summary>
    public int[] Seconds { get; } = new int[brokers];

    public BrokerId Id { get; } = broker.Id;

    public BrokerStanding Standing { get; } = broker.Fenced ? BrokerStanding.Fenced
        : isDoubted ? BrokerStanding.Doubted
        : BrokerStanding.Sound;

    public RackLoad Rack { get; } = rack;

    /// <summary>Replicas of the topic that is being placed.</summary>
    public int InTopic { get; set; }

    /// <summary>Replicas of all topics.</summary>
    public int InAll { get; set; }

    /// <summary>Partitions of this topic of which the broker is the preferred leader.</summary>
    public int LeadsInTopic { get; set; }

    /// <summary>The same over all topics.</summary>
    public int LeadsInAll { get; set; }

    public void CountFollowers(IEnumerable<BrokerLoad> replicas)
    {
        foreach (BrokerLoad follower in replicas.Where(replica => replica != this))
        {
            Followers[follower.Index]++;
        }
    }
}
